using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Redis.Phases;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Handovers;

/// <summary>Observes the servers of the host, and the programs to which they are to be upgraded.</summary>
internal sealed class Upgrade(Hook hook) : IUpgrade
{
    public static readonly Rule IncludedSettingMissing = Rule.Refusal(
        "A file that {config} includes has settings that version {version} lacks.",
        "Move them to {config}."
    );

    /// <summary>Refuses a setting outside the main file that would need a change. Only that file's text is adapted.</summary>
    public static IEnumerable<Finding> CheckIncludes(
        SettingAdapter adapter,
        HostConfig config,
        string text,
        string? file,
        Version to
    ) => IncludedSettingMissing.When(adapter.Check(config, to).Except(adapter.Check(HostConfig.Parse(text), to)).Any(), file, to);

    /// <summary>What the switch would refuse only after the import's restart.</summary>
    public static IEnumerable<Finding> CheckSwitch(HostConfig config, bool verifies) =>
        MethodCheck.CopyNotCompared.When(verifies && config.Commands.IsDisabled("SCAN"), "rename-command hides SCAN");

    public static DatabaseUpgradePlan Begin(ServerProgram from, ServerProgram to, ServerFacts server, string? unit) =>
        from.PlanUpgrade(to, server.Port, unit) with
        {
            Recipe = "redis",
            Product = server.Info.IsValkey ? "Valkey" : "Redis",
        };

    public DatabaseUpgradePlan Plan(ServerSearch search, Func<HostPlan> discover)
    {
        if (RestartOnCopy.ChooseIfNeeded(hook, search) is { } unchanged)
            return unchanged;
        ImportFacts[] servers = Discovery.ObserveAll(hook, search);
        ImportFacts named = servers.First(each => servers.Length == 1 || each.Service.Unit == search.Process!.Unit);
        ServerProgram from = new(named.Service.Program, Version.Parse(named.Server.Info.Release));
        ServerProgram to = new ProgramSearch(Service.Programs, Service.ReadVersion).Find(hook, from);
        DatabaseUpgradePlan plan = Begin(from, to, named.Server, named.Service.Unit) with { Hosts = CountHosts(named) };
        if (to == from)
            return plan;

        ServerFacts.UnsupportedVersion.When(to.Version.Major < 7, to.Version).Require();
        HostPlan import = discover();
        plan = plan with { HandsOverByReplication = import.ImportSparePort is not null };
        var draft = new UpgradeDraft(hook, plan, [.. servers.Select(each => each.Service.Data)]);
        // Debian's later releases of Redis have all settings of the earlier ones.
        SettingAdapter adapter = to.IsOfSuite ? new(new HashSet<string>()) : Examine(servers, to, draft);
        foreach (ImportFacts server in servers)
        {
            draft.CheckUnit(server.Service.Unit, Service.UnitPrograms, from.File);
            draft.Findings.AddRange(CheckSwitch(server.Unsaved.Config, Variables.Verify.Text(hook) != "off"));
            draft.Findings.AddRange(SentinelCheck.ExternalSentinel.When(server is { Sentinels: not null, OwnSentinel: null }));
            draft.CheckFiles([
                server.Service.Config,
                server.Unsaved.Config.PathOf("aclfile", server.Service.Data),
                server.OwnSentinel?.Config,
            ]);
        }
        draft.DescribeEnd(servers.All(each => Destination.CanRun(each.Service.Unit, each.OwnSentinel?.Unit, to.File)));
        return draft.Complete(
            import,
            Variables.Bin.Name,
            import.Files!.ToDictionary(file => file.Key, file => adapter.Adapt(file.Value)),
            Import.GroupLosesFiles
        );
    }

    private static int CountHosts(ImportFacts facts)
    {
        if (facts.Server.IsCluster)
            return facts.Nodes.DistinctBy(node => node.Host).Count();
        return facts.Server.Info.IsPrimary ? 1 + (int)facts.Server.Info.Number("connected_slaves") : 0;
    }

    // Starts the wanted program with each configuration.
    private static SettingAdapter Examine(ImportFacts[] servers, ServerProgram to, UpgradeDraft draft)
    {
        Service next = servers[0].Service with { Program = to.File };
        var adapter = SettingAdapter.Between(servers[0].Defaults, Probe.OfDefaults(next, servers[0].Unsaved.Config));
        foreach (ImportFacts server in servers)
        {
            (HostConfig config, Service service) = (server.Unsaved.Config, server.Service);
            draft.Findings.AddRange(CheckIncludes(adapter, config, server.Unsaved.Text, service.Config, to.Version));
            draft.Lasting.AddRange(adapter.Check(new([.. config.Lines, .. server.PublicLines]), to.Version));
            string? acl = config.PathOf("aclfile", service.Data) is string path ? HostFiles.Read(path) : null;
            Probe.Run(next, UnsavedChanges.ProbeLines(adapter.Adapt(config), acl));
        }
        return adapter;
    }
}
