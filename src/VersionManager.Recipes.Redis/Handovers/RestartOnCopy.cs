using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Redis.Phases;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Handovers;

/// <summary>Describes the restart on a copy of a server that has disabled a command of replication or of the handovers.</summary>
internal static class RestartOnCopy
{
    public static readonly Rule RestartResetsChanges = Rule.Refusal(
        "A restart would undo the settings or ACL users that were changed at run time.",
        "Save them in {config}."
    );

    public static Finding[] FindObstacles(HostConfig config)
    {
        string[] needed = ["CONFIG", "ACL", "CLIENT", "REPLICAOF", "PSYNC", "REPLCONF"];
        IEnumerable<string> hidden = needed
            .Where(config.Commands.IsDisabled)
            .Union(needed[^2..].Where(config.Commands.HasOtherName));
        return [.. hidden.Select(command => MethodCheck.CopyCommandHidden.Of(command, "the server"))];
    }

    /// <summary>Valkey has the file format of Redis 7.2, and no Redis has Valkey's.</summary>
    public static bool CanRead(Info from, Version to, bool isValkey) =>
        to > Version.Parse(from.Release) && (from.IsValkey == isValkey || (isValkey && from.Series < 704));

    /// <summary>Returns the plan if nothing is to be done, and null if replication can carry the server.</summary>
    /// <exception cref="HookException">It cannot. See <see cref="RestartRequest.Choose"/>.</exception>
    public static DatabaseUpgradePlan? ChooseIfNeeded(Hook hook, ServerSearch search)
    {
        HostClient client = Discovery.Connect(hook, search).Client;
        if (FindObstacles(client.Config) is not [_, ..] obstacles)
            return null;
        var info = new Info(client.Call("INFO")[0]);
        Service service = client.Service with { Config = RawText.Decode(info["config_file"]) };
        var config = HostConfig.Read(service.Config);
        string[] lines = UnsavedChanges.ProbeLines(
            config,
            config.PathOf("aclfile", service.Data) is string acl ? HostFiles.Read(acl) : null
        );
        // Without a command, nothing can have been changed with it.
        var stated = Probe.Run(service, lines);
        ServerFacts server = client.RequireServer(stated: stated);
        ServerProgram from = new(service.Program, Version.Parse(info.Release));
        ServerProgram to = new ProgramSearch(Service.Programs, Service.ReadVersion).Find(hook, from);
        DatabaseUpgradePlan plan = Upgrade.Begin(from, to, server, service.Unit);
        if (to == from)
            return plan;

        bool isPossible =
            !to.IsOfSuite
            && CanRead(info, to.Version, Host.Run(to.File, "--version").Contains("valkey", StringComparison.OrdinalIgnoreCase))
            && !server.IsVolatile
            && info.IsPrimary
            && !info.Has("connected_slaves")
            && !info.Has("cluster_enabled")
            && !Discovery.IsMonitored(client);
        if (isPossible)
            Probe.Run(service with { Program = to.File }, lines);
        var unsaved = new UnsavedChanges(service, server, config, HostFiles.Read(service.Config), stated, IsImport: true);
        string? socket = config.PathOf("unixsocket", service.Data) is string path ? HostFiles.RealPath(path) : null;
        string? log = Path.GetDirectoryName(config.PathOf("logfile", service.Data));
        var draft = new UpgradeDraft(hook, plan, service.Data);
        draft.CheckUnit(service.Unit, Service.UnitPrograms, from.File);
        throw new RestartRequest(plan, to, Service.UnitPrograms, [service.Data], obstacles)
        {
            Findings =
            [
                .. draft.Findings,
                .. RestartResetsChanges.When(unsaved.Check().Any(), service.Config),
                .. ImportFacts.SnapshotFailed.When(info["rdb_last_bgsave_status"] != "ok"),
            ],
            NotifySymbol = "libsystemd.so",
            Shared = log is null || log.IsAtOrBelow(service.Data) || log is "/dev" or "/tmp" ? [] : [HostFiles.RealPath(log)],
            PidFile = config.PathOf("pidfile", service.Data),
            Commands = new()
            {
                Socket = socket,
                Ready = [.. (service with { Socket = socket }).AddTo(new(), server, null).Ready!],
                ReadyNeedsRoot = true,
            },
            Seconds = 2 + info.RestartSeconds,
        }.Choose(hook, isPossible);
    }
}
