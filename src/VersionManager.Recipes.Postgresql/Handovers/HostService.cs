using VersionManager.Contracts.Control;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Postgresql.Handovers;

/// <summary>A server that the host runs, before an import or after an export. Config is its postgresql.conf.</summary>
internal sealed record HostService(string Bin, string Data, string Config, string? Cluster, string? Unit, bool HasPatroni)
{
    // While a guest has the data, postmaster.pid names a process of another namespace.
    private const string Runs = """[ "/proc/$(head -n 1 "$1/postmaster.pid" 2>/dev/null)/cwd" -ef "$1" ]""";
    private const string Stop = $"""! {Runs} || exec "$0" stop -D "$1" -m fast -t 3600""";
    private const string Start = $"""{Runs} || exec "$0" start -D "$2" -l "$1/../postgresql.log" -t 3600""";

    // Patroni starts a leader as a standby of nothing, and promotes it a moment later. After a reboot it may need the held port
    // for that, so the wait has a limit.
    private const string IsPromoted = """
        "$0/pg_isready" -h "$1" -p "$2" -d postgres &&
            { "$0/pg_controldata" "$3" | grep -q "in production" || grep -q "^primary_conninfo" "$4" ||
                [ $(($(date +%s) - $(sed -n 3p "$3/postmaster.pid"))) -gt 25 ]; }
        """;

    public static HostService Of(Origin origin, string? unit) =>
        new(origin.Bin, origin.Data, origin.Config, origin.Cluster, unit, origin.Patroni is not null);

    /// <summary>Why a server would not start with these arguments, or null.</summary>
    public static string? ConfigurationError(string bin, params string[] arguments)
    {
        try
        {
            Tool server = Host.Command($"{bin}/postgres", ["-C", "port", .. arguments]);
            (server with { Folder = "/", Explain = FindCause }).Run();
            return null;
        }
        catch (HookException error)
        {
            return error.Message;
        }
    }

    /// <summary>The first of a server's messages that is not about an optional file.</summary>
    public static string? FindCause(IReadOnlyList<string> lines) =>
        lines.FirstOrDefault(line => !line.Contains("skipping missing configuration file", StringComparison.Ordinal));

    public static bool HasUnloggedTables(string data) =>
        Host.Command("find", "-L", "base", "pg_tblspc", "-ignore_readdir_race", "-name", "*_init", "-print", "-quit")
            .In(data)
            .TryText()
            is [_, ..];

    /// <summary>The process id that a killed guest left may belong to another process of the host.</summary>
    public static void RemoveStaleLock(string data)
    {
        string file = $"{data}/postmaster.pid";
        if (!int.TryParse(HostPaths.Head(file).FirstOrDefault(), out int id) || !HostProcess.Leads(id, "cwd", data))
            HostFiles.Delete(file);
    }

    /// <summary>How the daemon stops, starts and probes it.</summary>
    public HostPlan Plan(Account account, string socket, string port)
    {
        string[] Shell(params string[] words) => account.Words(["--reset-env", "/bin/sh", "-c", .. words]);
        string[] ready = HasPatroni
            ? Shell(IsPromoted, Bin, socket, port, Data, Config)
            : Shell("""exec "$0" -h "$1" -p "$2" -d postgres""", $"{Bin}/pg_isready", socket, port);
        string[] start = Cluster is null
            ? Shell(Start, $"{Bin}/pg_ctl", Data, HostPaths.Parent(Config))
            : ["/bin/sh", "-c", """pg_ctlcluster "$0" start || [ $? = 2 ]""", Cluster];
        return Unit is null ? new(Stop: Shell(Stop, $"{Bin}/pg_ctl", Data), Start: start, Ready: ready) : new(Unit, Ready: ready);
    }
}
