using System.Text.RegularExpressions;
using VersionManager.Contracts.Control;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Handovers;

/// <summary>A server as the host runs it, before an import or after an export.</summary>
internal sealed partial record Service(Account Account, string Program, string Config, string Data, string? Socket, string? Unit)
{
    public static readonly string[] Programs = ["redis-server", "valkey-server"];

    public static readonly string[] RecipeFiles = (
        "control cutover previous carried-settings declared-users imported import-refused users.acl replication-role "
        + "sentinel-state.conf cluster-isolated cluster-nodes-flushed"
    ).Split(' ');

    // Commands of a plan. $1 is the port, or the socket of a server without one. A server sleeps in epoll only when
    // it has loaded its data.
    private const string Find =
        """pid=$(case $1 in (/*) ss -Hlxp src "unix:*$1";; (*) ss -Hltnp "sport = :$1";; esac | """
        + """sed -nE "s/.*\"(redis|valkey)-server\",pid=([0-9]+).*/\2/p" | head -n 1)""";
    private const string Start = "; [ -z \"$pid\" ] || exit 0; shift; umask 007; exec env -i \"$@\"";
    private const string Ready = "; grep -qsE \"epoll|ep_poll\" \"/proc/$pid/wchan\" || exit; shift; [ $# = 0 ] || exec \"$@\"";
    private const string Discard =
        """cd "$1" && if [ -e transient-snapshot ]; then rm -f -- "$2" transient-snapshot && sync .; fi""";

    /// <summary>The names by which a unit can start the server or Sentinel.</summary>
    public static string[] UnitPrograms => [.. Programs, "redis-sentinel", "valkey-sentinel"];

    public StateFolder State => new(Data);

    public string ConfigFolder => Path.GetDirectoryName(Config)!;

    /// <summary>The name of the socket's folder in /run, if that belongs to the server alone. Otherwise it is empty.</summary>
    public string RuntimeFolder => OwnSocketFolder().Match(Socket ?? "").Groups[1].Value;

    public static Version? ReadVersion(string program) =>
        ServerFacts.ParseVersion(Host.Command(program, "--version").TryText() ?? "");

    /// <summary>The command that deletes a snapshot that only carried the keys through a stop. See Shutdown.cs.</summary>
    public string[] Discarding(string snapshot) => ["sh", "-c", Discard, "discard", Data, snapshot];

    /// <summary>Adds its unit and its Sentinel's to a plan, or the commands that a host without a unit needs.</summary>
    public HostPlan AddTo(HostPlan plan, ServerFacts server, string? sentinelUnit, params string[] options)
    {
        string port = server.Port == 0 ? Socket! : $"{server.Port}";
        plan = plan with { Ready = ["sh", "-c", Find + Ready, "ready", port] };
        if (Unit is not null)
        {
            string[] units = [.. plan.Units().Append(Unit).Append(sentinelUnit).OfType<string>()];
            return plan with { Unit = units[0], FurtherUnits = units.Length > 1 ? units[1..] : null };
        }
        string[] command = [Program, Config, "--daemonize", "yes", "--supervised", "no", "--dir", Data, "--port", server["port"]];
        string[] socket = Socket is null ? [] : ["--unixsocket", Socket];
        return plan with
        {
            Stop = Account.Stopping(Find, server.Port),
            Start = ["sh", "-c", Find + Start, "start", port, .. Account.Words(command), .. socket, .. options],
        };
    }

    public string[] Describe(string application, string version, params string[] options) =>
        Systemd.Describe(
            $"{application} ({Path.GetFileName(Program)} {version})",
            Account,
            Data,
            $"ExecStart={Systemd.Command([Program, Config, .. options])}",
            "Restart=always",
            "TimeoutStopSec=infinity",
            $"RuntimeDirectory={RuntimeFolder}",
            "RuntimeDirectoryMode=2755",
            "UMask=007",
            "LimitNOFILE=65535",
            "NoNewPrivileges=true",
            "ProtectSystem=full",
            $"ReadWritePaths={ConfigFolder} {Data}"
        );

    /// <inheritdoc cref="EditFile"/>
    public EditFile Edit(string file, string? what, Func<string, string> add, Func<string, string>? remove = null) =>
        new(file, what, add, remove)
        {
            Unit = Unit,
            IsOfServer = text => HostFiles.IsSame(RawText.Decode(HostConfig.Parse(text)["dir"] ?? ""), Data),
        };

    /// <summary>With a unit, systemd makes it.</summary>
    public IEnumerable<Step> CreateRuntimeFolder() =>
        Unit is null && RuntimeFolder.Length > 0 ? [new CreateFolder($"/run/{RuntimeFolder}", "2755", MayHaveData: true)] : [];

    public void RemoveRecipeFiles(string? aclFile) =>
        HostFiles.Delete(RecipeFiles.Select(name => State[name]).Where(path => path != aclFile));

    [GeneratedRegex("^/run/((redis|valkey)[^/]*)/[^/]+$")]
    private static partial Regex OwnSocketFolder();
}
