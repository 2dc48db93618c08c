using VersionManager.Contracts.Control;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Postgresql.Handovers;

namespace VersionManager.Recipes.Tests;

/// <summary>A new cluster of Debian's PostgreSQL 15, as it was recorded, and variations that were not.</summary>
internal static class ImportCases
{
    public const string Home = "/var/lib/postgresql";
    public const string Data = $"{Home}/15/main";
    public const string MainFile = "/etc/postgresql/15/main/postgresql.conf";

    public static readonly ImportFacts Debian = Recorded.Facts<ImportFacts>("Postgresql/import-debian-15.json");
    public static readonly ImportFacts Networked = Debian with { Served = ["192.0.2.1"], Unserved = [] };
    public static readonly ImportFacts Primary = Networked.WithServer(s => s with { Streams = 1, HasSendersOrSlots = true }) with
    {
        Standbys = 1,
    };
    public static readonly ImportFacts Standby = Primary.Follower();
    public static readonly ImportFacts Leader = Primary.WithProcess(p =>
        p with
        {
            Unit = "patroni.service",
            Patroni = new(
                7,
                p.Id,
                "/usr/bin/patroni",
                "/usr/bin/patroni /etc/patroni.yml",
                false,
                new("{}", Data, [], false, false, "None", "None", new() { ["etcd3"] = "[None]" }, [], "*:8008", "", [], 2)
            ),
        }
    );
    public static readonly ImportFacts Member = Leader.Follower();

    public static HostPlan Planned(this ImportFacts facts) =>
        ImportPlan.Decide(facts).Plan.With(ImportPlan.Decide(facts).Findings);

    public static ImportFacts WithServer(this ImportFacts facts, Func<ServerFacts, ServerFacts> change) =>
        facts with
        {
            Server = change(facts.Server),
        };

    public static ImportFacts WithProcess(this ImportFacts facts, Func<ServerProcess, ServerProcess> change) =>
        facts with
        {
            Process = change(facts.Process),
        };

    public static ImportFacts WithPatroni(this ImportFacts facts, Func<PatroniProcess, PatroniProcess> change) =>
        facts.WithProcess(p => p with { Patroni = change(p.Patroni!) });

    public static ImportFacts Configured(this ImportFacts facts, Func<PatroniConfiguration, PatroniConfiguration> change) =>
        facts.WithPatroni(p => p with { Configuration = change(p.Configuration) });

    public static ImportFacts Set(
        this ImportFacts facts,
        string name,
        string value,
        string source = "configuration file",
        bool isSystem = false
    ) =>
        facts.WithServer(s =>
            s with
            {
                Parameters = [.. s.Parameters.Where(p => p.Name != name), new(name, value, source, value, isSystem)],
            }
        );

    public static ImportFacts WithEntry(this ImportFacts facts, FileEntry entry) =>
        facts.WithServer(s => s with { Entries = [.. s.Entries, entry] });

    public static ImportFacts WithRule(this ImportFacts facts, HbaRule rule) =>
        facts.WithServer(s => s with { Rules = [.. s.Rules, rule] });

    public static ImportFacts WithVariables(this ImportFacts facts, params string[] entries) =>
        facts.WithProcess(p => p with { Environment = [.. p.Environment, .. entries] });

    private static ImportFacts Follower(this ImportFacts primary) =>
        primary
            .WithServer(s => s with { IsStandby = true, Streams = 0, Receiver = new("streaming", "n1", "5432") })
            .Set("primary_conninfo", "host=n1") with
        {
            Primary = primary.Planned().Variables!["IMPORT_SHARED"],
        };
}
