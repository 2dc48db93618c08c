using VersionManager.Contracts.Control;
using VersionManager.Fleet.DatabaseUpgrades;

namespace VersionManager.Fleet.Tests.DatabaseUpgrades;

public sealed class UpgradePlannerTests
{
    private static readonly DatabaseUpgradePlan Plan = new(
        new(15, 1),
        new(18, 2),
        "/usr/lib/postgresql/15/bin",
        "/opt/pg/bin",
        5432,
        "postgresql@15-main.service",
        "/var/lib"
    );

    [Theory]
    [InlineData("Absent", false, "InstallDaemon Import Start Switch Export CleanUp RemoveDaemon")]
    [InlineData("Absent", true, "InstallDaemon Import Start Switch")]
    [InlineData("Temporary", false, "Import Start Switch Export CleanUp RemoveDaemon")]
    [InlineData("Permanent", false, "Import Start Switch Export CleanUp")]
    public void Begin_OtherVersion_EndsAsAsked(string daemon, bool keepRollback, string expected)
    {
        var host = new HostState(Enum.Parse<DaemonState>(daemon), []);

        Assert.Equal(expected, string.Join(' ', UpgradePlanner.Begin([host], Plan with { Release = new() }, keepRollback)));
    }

    [Theory]
    [InlineData("Absent", false, "")]
    [InlineData("Temporary", false, "RemoveDaemon")]
    [InlineData("Temporary", true, "CleanUp RemoveDaemon")]
    [InlineData("Permanent", true, "CleanUp")]
    public void Begin_WantedVersionServes_RemovesOnlyWhatIsLeft(string daemon, bool hasExported, string expected)
    {
        var host = new HostState(
            Enum.Parse<DaemonState>(daemon),
            hasExported ? [Server(18, null) with { IsManaged = false }] : []
        );

        Assert.Equal(expected, string.Join(' ', UpgradePlanner.Begin([host], Plan, keepRollback: false)));
    }

    [Theory]
    [InlineData(15, AppVersionState.Available, 18, false, "Start Switch Export CleanUp RemoveDaemon")]
    [InlineData(15, AppVersionState.Failed, 18, true, "Start Switch")]
    [InlineData(15, AppVersionState.Running, 18, false, "Switch Export CleanUp RemoveDaemon")]
    [InlineData(18, AppVersionState.Running, 18, false, "Export CleanUp RemoveDaemon")]
    [InlineData(18, AppVersionState.Running, 18, true, "")]
    [InlineData(18, AppVersionState.Running, 15, true, "Switch")]
    [InlineData(18, AppVersionState.Running, 15, false, "Switch Discard Export CleanUp RemoveDaemon")]
    [InlineData(15, AppVersionState.Upgrading, 15, false, "Discard Export CleanUp RemoveDaemon")]
    [InlineData(15, AppVersionState.Obsolete, 15, false, "Export CleanUp RemoveDaemon")]
    public void Continue_AnyState_TakesTheRemainingSteps(int active, AppVersionState copy, int to, bool keeps, string expected)
    {
        UpgradeApplication server = Server(active, copy);
        var host = new HostState(DaemonState.Temporary, [server]);

        Assert.Equal(
            expected,
            string.Join(' ', UpgradePlanner.Continue([host], server.Name, to == 18 ? Plan.To : Plan.From, keeps))
        );
    }

    [Fact]
    public void Plan_ExportByReplication_FirstFreesTheOldVersionsMemory()
    {
        DatabaseUpgradePlan plan = Plan with { Release = new(), HandsOverByReplication = true };
        var switched = new HostState(DaemonState.Permanent, [Server(18, AppVersionState.Running) with { Plan = plan }]);

        Assert.Equal(
            ["Import Start Switch StopOld Export CleanUp", "StopOld Export CleanUp"],
            [
                string.Join(' ', UpgradePlanner.Begin([new(DaemonState.Permanent, [])], plan, keepRollback: false)),
                string.Join(' ', UpgradePlanner.Continue([switched], "postgresql", Plan.To, keepRollback: false)),
            ]
        );
    }

    [Theory]
    [InlineData(15, 15, "Abort Discard Export CleanUp RemoveDaemon")]
    [InlineData(15, 18, "Switch Export CleanUp RemoveDaemon")]
    [InlineData(18, 18, "Abort Export CleanUp RemoveDaemon")]
    public void Continue_SwitchIsCopying_AbortsOrJoinsIt(int active, int to, string expected)
    {
        UpgradeApplication server = Server(active, AppVersionState.Running) with
        {
            Switching = active == 15 ? Plan.To : Plan.From,
        };
        var host = new HostState(DaemonState.Temporary, [server]);

        Assert.Equal(
            expected,
            string.Join(' ', UpgradePlanner.Continue([host], server.Name, to == 18 ? Plan.To : Plan.From, keepRollback: false))
        );
    }

    [Theory]
    [InlineData(15, false, "15", true)]
    [InlineData(15, true, "15", true)]
    [InlineData(15, true, "18", false)]
    [InlineData(18, false, "15", false)]
    [InlineData(18, false, "18", false)]
    [InlineData(18, true, "18", true)]
    public void Cancels_OtherCommand_OnlyBeforeTheClientsHaveMoved(int active, bool isCopying, string to, bool expected)
    {
        Version other = active == 15 ? Plan.To : Plan.From;
        UpgradeApplication server = Server(active, AppVersionState.Running) with { Switching = isCopying ? other : null };

        Assert.Equal(expected, new UpgradeGoal(to).Cancels(server));
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void Continue_DaemonHasOtherWork_KeepsIt(bool hasApplication, bool hasUpgrade)
    {
        UpgradeApplication server = Server(18, AppVersionState.Running);
        UpgradeApplication[] upgrades = hasUpgrade ? [server, server with { Name = "second" }] : [server];
        var host = new HostState(DaemonState.Temporary, upgrades, hasApplication);

        Assert.Equal(
            "Export CleanUp",
            string.Join(' ', UpgradePlanner.Continue([host], server.Name, Plan.To, keepRollback: false))
        );
    }

    [Theory]
    [InlineData("Absent", "InstallDaemon JoinFleet Import Start Switch")]
    [InlineData("Permanent", "Import Start Switch")]
    public void Begin_Cluster_GetsKeysUnlessTheDaemonsAreTheOperators(string daemon, string expected)
    {
        var host = new HostState(Enum.Parse<DaemonState>(daemon), []);

        Assert.Equal(
            expected,
            string.Join(' ', UpgradePlanner.Begin([host, host], Plan with { Release = new() }, keepRollback: true))
        );
    }

    [Theory]
    [InlineData(15, false, "a", 18, "Import Start Switch Export CleanUp RemoveDaemon")]
    [InlineData(15, false, "b", 18, "JoinFleet Import Start Switch Export CleanUp RemoveDaemon")]
    [InlineData(15, false, "a", 15, "Discard Export CleanUp RemoveDaemon")]
    [InlineData(18, true, "a", 18, "Export CleanUp RemoveDaemon")]
    public void Continue_OneMemberIsOnItsHost_CompletesTheImportOrTheExport(
        int active,
        bool isExported,
        string key,
        int to,
        string expected
    )
    {
        UpgradeApplication server = Server(active, isExported ? AppVersionState.Running : AppVersionState.Available);
        HostState[] hosts =
        [
            new(DaemonState.Temporary, [server]) { FleetKey = "a" },
            new(DaemonState.Temporary, [server with { IsManaged = false, IsExported = isExported }]) { FleetKey = key },
        ];

        Assert.Equal(
            expected,
            string.Join(' ', UpgradePlanner.Continue(hosts, server.Name, to == 18 ? Plan.To : Plan.From, false))
        );
    }

    [Theory]
    [InlineData("bookworm", "StopOld")]
    [InlineData("trixie", "Export CleanUp RemoveDaemon")]
    public void Continue_DebianRelease_ExportsOnceTheHostHasIt(string suite, string expected)
    {
        UpgradeApplication server = Server(18, AppVersionState.Running) with { Plan = Plan with { Suite = "trixie" } };
        var host = new HostState(DaemonState.Temporary, [server]) { Suite = suite };

        Assert.Equal(expected, string.Join(' ', UpgradePlanner.Continue([host], server.Name, Plan.To, keepRollback: false)));
    }

    [Theory]
    [InlineData("redis", "7.0.15", "9.0.1", 0, "7.0.15 9.0.1")]
    [InlineData("redis", "7.0.15", "9.0.1", 2, "7.0.15.2 9.0.1.2")]
    [InlineData("redis", "9.0.1", "7.0.15", 1, "9.0.1.1 9.0.1.2")]
    [InlineData("postgresql", "18.2", "15.1", 0, "18.2 15.1")]
    public void Releases_Versions_PutTheHooksInTheRightGuest(string recipe, string from, string to, int revision, string expected)
    {
        DatabaseUpgradePlan plan = Plan with { Recipe = recipe, From = new(from), To = new(to), Revision = revision };

        Assert.Equal(expected, $"{plan.FromRelease} {plan.ToRelease}");
    }

    [Theory]
    [InlineData("MYSQL_ROOT_PASSWORD", true)]
    [InlineData("LD_PRELOAD", false)]
    [InlineData("REDIS_A;id", false)]
    public void IsOption_Name_MustBeARecipes(string name, bool expected) => Assert.Equal(expected, UpgradeGoal.IsOption(name));

    [Theory]
    [InlineData("18", 18)]
    [InlineData("/opt/pg/", 18)]
    [InlineData("/opt/pg/bin", 18)]
    [InlineData("15", 15)]
    [InlineData("17", null)]
    [InlineData("/opt", null)]
    public void FindRelease_MajorOrFolder_NamesOneOfTheTwo(string to, int? expected) =>
        Assert.Equal(expected, new UpgradeGoal(to).FindRelease(Plan)?.Major);

    [Theory]
    [InlineData(null, null, true)]
    [InlineData("postgresql@15-main", 5432, true)]
    [InlineData("postgresql@15-other", null, false)]
    [InlineData(null, 5433, false)]
    public void Selects_UnitAndPort_MustBothMatch(string? unit, int? port, bool expected) =>
        Assert.Equal(expected, new UpgradeGoal("18", unit, port).Selects(Plan));

    [Theory]
    [InlineData("postgresql@15-my-db.service", "postgresql@18-my-db.service", true)]
    [InlineData("postgresql@15-db.service", "postgresql@18-my-db.service", false)]
    [InlineData("redis@15-db.service", "postgresql@18-db.service", false)]
    public void ShareClusterName_Units_IgnoresOnlyTheVersion(string first, string second, bool expected) =>
        Assert.Equal(expected, UpgradeGoal.ShareClusterName(first, second));

    [Theory]
    [InlineData(HandoverKind.Import, HandoverStatus.Succeeded, true)]
    [InlineData(HandoverKind.Import, HandoverStatus.Failed, false)]
    [InlineData(HandoverKind.Restart, HandoverStatus.Failed, true)]
    [InlineData(HandoverKind.Export, HandoverStatus.Failed, true)]
    [InlineData(HandoverKind.Export, HandoverStatus.Succeeded, false)]
    public void IsManaged_LastHandover_Decides(HandoverKind kind, HandoverStatus state, bool expected) =>
        Assert.Equal(expected, HostReader.IsManaged(new("a", "postgresql", Plan.From, kind, state)));

    private static UpgradeApplication Server(int active, AppVersionState? copy)
    {
        Dictionary<Version, AppVersionState> versions = new() { [Plan.From] = AppVersionState.Running };
        if (copy is { } state)
            versions[Plan.To] = state;
        return new("postgresql", Plan, IsManaged: true, active == 18 ? Plan.To : Plan.From, versions);
    }
}
