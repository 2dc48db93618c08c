using System.Text.Json;
using System.Text.RegularExpressions;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Postgresql.Handovers;

/// <summary>A Patroni of the host. Program is null unless patronictl is beside it. Start is its unit's command.</summary>
internal sealed partial record PatroniProcess(
    int Id,
    int Postmaster,
    string? Program,
    string Start,
    bool HasWatchdog,
    PatroniConfiguration Configuration
)
{
    private const string Prelude = """
        import json, os, re, sys
        from patroni.config import Config
        from patroni.dcs import get_dcs
        from patroni.utils import parse_bool
        os.environ.update(entry.split("=", 1) for entry in sys.stdin.read().split("\0") if "=" in entry)
        config = Config(None if os.path.basename(sys.argv[1]) == "patroni" else sys.argv[1])
        local, dcs = json.loads(json.dumps(config._local_configuration, default=str)), get_dcs(config)
        cluster = dcs.get_cluster()
        dynamic = cluster.config.data
        """;

    private const string Describe = """
        server = config["postgresql"]
        local.pop("bootstrap", None)
        sections = [value for name, value in local.items() if name != "postgresql"] + [server["authentication"]]
        print(json.dumps({
            "Local": json.dumps(local),
            "Data": os.path.realpath(server["data_dir"]),
            "Keys": [f"{name}.{key}" for name, section in (("local", local), ("dynamic", dynamic), ("postgresql", server))
                for key, value in section.items() if value],
            "IsPaused": bool(parse_bool(dynamic.get("pause"))),
            "RegistersService": bool(parse_bool((local.get("consul") or {}).get("register_service"))),
            "StartTimeout": str(dynamic.get("primary_start_timeout", dynamic.get("master_start_timeout"))),
            "WatchdogMode": str((local.get("watchdog") or {}).get("mode")),
            "Stores": {store: str([(local[store] or {}).get(key) for key in ("host", "hosts", "url", "proxy")])
                for store in ("etcd", "etcd3", "consul", "zookeeper") if store in local},
            "Files": list(filter(os.path.isfile, re.findall(r'"(/[^"]+)"', json.dumps(sections)))),
            "Rest": str(local["restapi"]["listen"]),
            "TcpUser": "" if server.get("use_unix_socket") else server["authentication"].get("superuser", {}).get("username", ""),
            "Slots": list(dynamic.get("slots") or {}),
            "Members": len(cluster.members)}))
        """;

    private const string Configure = """
        before, ours = json.dumps(dynamic), [{"plugin": "pgoutput"}, {"name": "vmproxy_cutover_follower"}]
        dynamic["ignore_slots"] = [slot for slot in dynamic.get("ignore_slots") or [] if slot not in ours] + ours
        server = dynamic["postgresql"] = dynamic.get("postgresql") or {}
        limits = {name: int(value) if value.isdigit() else value for name, value in re.findall(r"(\w+)=(\w+)", sys.argv[2])}
        server["parameters"] = {**(server.get("parameters") or {}), **limits}
        if json.dumps(dynamic) != before and not dcs.set_config_value(json.dumps(dynamic), cluster.config[0]):
            sys.exit("The dynamic configuration was changed meanwhile. Try again.")
        """;

    /// <summary>Returns null if a unit's main process is not a Patroni of the service's account.</summary>
    public static PatroniProcess? Observe(HostProcess? process)
    {
        string[] programs = [.. Words(process).Where(word => Path.GetFileName(word) == "patroni")];
        if (process is not { Unit: string unit } || programs is [] || process.Account.User != Account.Current.User)
            return null;
        string output;
        try
        {
            output = Python(process, Describe).TrimEnd().Split('\n')[^1];
        }
        catch (HookException error)
        {
            throw new HookException($"Cannot read Patroni's configuration and its store: {error.Message}");
        }
        PatroniConfiguration configuration = JsonSerializer.Deserialize(output, HandoverJson.Default.PatroniConfiguration)!;
        return new(
            process.Id,
            int.TryParse(HostPaths.Head($"{configuration.Data}/postmaster.pid").FirstOrDefault(), out int server) ? server : 0,
            programs.FirstOrDefault(Path.IsPathRooted) is { } program && HostFiles.CanExecute($"{program}ctl") ? program : null,
            StartCommand().Replace(Systemd.Property(unit, "ExecStart"), "$1"),
            process.OpenFiles().Any(file => file.StartsWith("/dev/watchdog", StringComparison.Ordinal)),
            configuration
        );
    }

    /// <summary>Patroni drops slots that it does not know, and takes some limits only from its dynamic configuration.</summary>
    public static void AllowUpgrades(string unit, string limits) =>
        Python(
            HostProcess.Find(Systemd.MainProcess(unit)) ?? throw new HookException($"{unit} is not running."),
            Configure,
            limits
        );

    private static string[] Words(HostProcess? process) => process is null ? [] : [process.Command, .. process.Arguments];

    // Runs Python as that Patroni runs, so that its own library reads its configuration.
    private static string Python(HostProcess process, string code, params string[] arguments)
    {
        string[] words = Words(process);
        Tool python = Host.Command("timeout", "60", "env", $"--chdir={process.Folder}")
            .With(process.Environment.Where(entry => entry.StartsWith("PATH=", StringComparison.Ordinal)))
            .With([words[0], "-c", $"{Prelude}\n{code}", words[^1], .. arguments]);
        return (python with { Explain = lines => lines is [.., string last] ? last : null }).Run(
            RawText.From(string.Join('\0', process.Environment))
        );
    }

    [GeneratedRegex(@".* argv\[\]=([^;\n]*) ;.*")]
    private static partial Regex StartCommand();
}

/// <summary>What Patroni's library reads. Keys has SECTION.KEY for each value that is set, and Stores their addresses.</summary>
internal sealed record PatroniConfiguration(
    string Local,
    string Data,
    string[] Keys,
    bool IsPaused,
    bool RegistersService,
    string StartTimeout,
    string WatchdogMode,
    Dictionary<string, string> Stores,
    string[] Files,
    string Rest,
    string TcpUser,
    string[] Slots,
    int Members
);
