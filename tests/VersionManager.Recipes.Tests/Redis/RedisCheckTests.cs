using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Redis.Copying;
using VersionManager.Recipes.Redis.Handovers;
using VersionManager.Recipes.Redis.Instance;
using VersionManager.Recipes.Redis.Phases;
using VersionManager.Recipes.Redis.Servers;
using VersionManager.Recipes.Redis.Verifying;
using static VersionManager.Recipes.Tests.RedisCases;

namespace VersionManager.Recipes.Tests;

public sealed class RedisCheckTests
{
    private static readonly CheckedServer Plain = Pair.Source;
    private static readonly SettingsFacts Same = Pair.Settings;

    [Fact]
    public void Method_NeedsCommandsAndModules()
    {
        var copy = new MethodCheck(Plain, Plain, IsLogical: false, IsRebuilt: false, IsCluster: false);
        MethodCheck logical = copy with { IsLogical = true };
        (CheckedServer search, CheckedServer logging) = (Plain.Saying("module:name=search"), Plain.Saying("aof_enabled:1"));
        Expect(
            facts => facts.Check(),
            ("", copy with { Source = search, Target = search.Hiding("EVAL") }),
            ("", logical with { Source = search.Hiding("PSYNC"), Target = search }),
            ("CopyCommandHidden", copy with { Source = Plain with { Commands = [] } }),
            ("CopyCommandHidden", copy with { Source = Plain.Hiding("PSYNC") }),
            ("CopyCommandHidden", copy with { Target = Plain.Hiding("SAVE") }),
            ("CopyCommandHidden", copy with { Target = logging.Hiding("SWAPDB") }),
            ("CopyCommandHidden", logical with { Target = Plain.Hiding("MULTI") }),
            ("", logical with { Target = logging with { IsSupervised = true, Hidden = ["MULTI", "SWAPDB", "SAVE"] } }),
            ("CopyCommandHidden", logical with { IsRebuilt = true, Target = Plain.Hiding("REPLICAOF") }),
            ("", logical with { IsRebuilt = true, IsCluster = true, Target = Plain.Hiding("REPLICAOF") }),
            ("TooOldForLogicalCopy", logical with { Target = Plain.Saying("redis_version:6.2.1") }),
            ("ModuleData", copy with { Source = search }),
            ("ModuleData", logical with { Source = Plain.Saying("module:name=x") }),
            ("ModuleData", logical with { Source = search with { HasIndexes = true } }),
            ("ModuleMissing", logical with { Source = search })
        );
        MethodCheck large = copy with { Source = Plain.Saying("used_memory_dataset:5000000") };
        Expect(
            ("", large.CheckPrimary(1, 1, 11)),
            ("TooFewReplicas SaveExceedsPause", large.CheckPrimary(1, 0, 10)),
            ("", (large with { Target = logging }).CheckPrimary(0, 0, 10)),
            ("", copy.CheckComparison(null, "")),
            ("OnlyCountsCompared ServerBug", copy.CheckComparison(Keyspace.TurnedOff, "cmdstat_xreadgroup")),
            ("CopyNotCompared ServerBugChangesData", copy.CheckComparison("A refuses SCAN", "cmdstat_ts.incrby"))
        );
    }

    [Fact]
    public void Limits_RefuseWhatTheTargetCannotHold()
    {
        Expect(
            count => Limits.JudgeDatabases(Plain.Info.Saying("db9:keys=1"), "B", "databases", count),
            ("", 10),
            ("TooFewDatabases", 9)
        );
        Expect(type => Limits.JudgeTypes([("key", type)], 0, "B"), ("", "stream"), ("UnsupportedType", "vectorset"));
        Expect(
            ("", Memory(0, 0)),
            ("", Memory(0, 100)),
            ("", Memory(99, 99)),
            ("", Memory(200, 50, isCarried: true)),
            ("TooLittleMemory", Memory(0, 50)),
            ("TooLittleMemory", Memory(99, 50, isCarried: true))
        );

        static IEnumerable<Finding> Memory(int current, int limit, bool isCarried = false)
        {
            Info source = Plain.Info.Saying($"used_memory:100 maxmemory:{current}");
            return Limits.JudgeMemory(source, source, "B", limit, () => isCarried);
        }
    }

    [Fact]
    public void Topology_MustBeWholeAndAtRest()
    {
        var alone = new TopologyFacts("A", "B", Plain.Info, false, false, false, false, null);
        TopologyFacts primary = alone with { IsRebuilt = true, HasRecipe = true, ManagedPorts = ["tcp/16379", "tcp/26379"] };
        TopologyFacts replica = primary with { Info = Plain.Info.Saying(OfReplica) };
        TopologyFacts cluster = primary with { IsCluster = true, IsTargetCluster = true, Nodes = [Node("a", 6379)] };
        List<Info> followers = [new("ip:b\r\nport:1")];
        Expect(
            facts => facts.Check(),
            ("", alone),
            ("", replica with { TargetPrimary = "a" }),
            ("", cluster),
            ("SourceFollowsTarget", alone with { IsAttached = true }),
            ("ClusterModeDiffers", alone with { IsCluster = true }),
            ("ClusterModeDiffers", alone with { IsTargetCluster = true }),
            ("TargetIsReplica", alone with { TargetPrimary = "a" }),
            ("ForeignReplica", replica with { Outsiders = ["a:6379"] }),
            ("ForeignReplica", cluster with { Outsiders = ["a:6379"] }),
            ("ForeignReplica", primary with { Replicas = followers, Outsiders = ["b:1"] }),
            ("CascadingReplica", replica with { Replicas = followers }),
            ("NotReplicating", replica with { Info = replica.Info.Saying("master_link_status:down") }),
            ("WritableReplica", replica with { Info = replica.Info.Saying("slave_read_only:0") }),
            ("", cluster with { Info = replica.Info.Saying("slave_read_only:0") }),
            ("FailoverInProgress", primary with { Info = Plain.Info.Saying("master_failover_state:waiting-for-sync") }),
            ("ReplicatedWithoutRecipe", primary with { HasRecipe = false }),
            ("NodeDown", cluster with { Nodes = [Node("a", 6379, "master,fail")] }),
            ("Resharding", cluster with { Nodes = [Node("a", 6379, slots: " [1->-b]")] }),
            ("UnmanagedBusPort", cluster with { ManagedPorts = [] }),
            ("ClusterDown", cluster with { IsClusterDown = true }),
            ("UnmanagedSentinelPort", primary with { SentinelPorts = ["1"] }),
            ("", primary with { SentinelPorts = ["26379"], MonitorsSelf = [true] }),
            ("SentinelDisagrees", replica with { SentinelPorts = ["26379"], MonitorsSelf = [true] })
        );
    }

    [Fact]
    public void Access_WidensOnlyOnRequest()
    {
        var user = new UserDifference("default", "on #1 +get", "on #2 ~* &* +@all", false, false, false);
        UserDifference carried = user with { IsCarried = true };
        (SettingsFacts tls, SettingsFacts logging) = (Same.With("port", "0", "1"), Same.With("appendonly", "yes", "yes"));
        Expect(
            facts => facts.Check(),
            ("", Pair),
            ("TlsDropped", Pair with { Settings = tls }),
            ("PlainPortOpens", Pair with { Settings = tls.Stating("port") }),
            ("PasswordDropped", Pair with { Users = [user with { After = "on nopass" }] }),
            ("UserUnrestricted", Pair with { Users = [user] }),
            ("UserChanges", Pair with { Users = [user with { IsDeclared = true }, user with { Before = "" }] }),
            ("PlainPortOpens UserChanges", Pair with { Users = [user], Settings = tls with { IsUpgrade = false } }),
            ("StalePassword", Pair with { Users = [carried with { BarsHooks = true }] }),
            ("UnknownAclRule", Pair with { Users = [carried with { Before = "on (+hexpire)" }] }),
            ("UnknownAclRule", Pair with { Users = [carried with { Before = "on -@json" }] }),
            ("UsersCopied", Pair with { Users = [carried with { Before = "-@all +@read +config|get", After = "" }] }),
            ("UserReplacedUntilRestart", Pair with { Users = [carried] }),
            ("UserReplaced", Pair with { Users = [carried], Target = Plain with { IsSupervised = true } }),
            ("UserChanges TargetLosesTransactions", Pair with { Users = [user with { After = "off" }], Settings = logging }),
            ("BothLoseTransactions", Pair with { DefaultRules = "on ~* +@all -@write", Settings = logging }),
            ("CommandExposed", Pair with { Source = Plain.Hiding("KEYS") }),
            ("CommandShown", Pair with { Source = Plain.Hiding("KEYS"), Renamed = ["KEYS"] }),
            ("CommandHidden", Pair with { Target = Plain.Hiding("KEYS") })
        );
    }

    [Fact]
    public void Settings_WeakenOnlyOnRequest()
    {
        SettingsFacts fewer = Same.With("databases", "32", "16");
        SettingsFacts memory = Same.With("maxmemory", "1", "2");
        SettingsFacts changed = memory with { Before = memory.Before with { Initial = new() { ["maxmemory"] = "3" } } };
        SettingsFacts optional = Same.With("tls-auth-clients", "yes", "no");
        SettingsFacts dropped = Same with { Before = Same.With("tls-new", "yes", "").Before.Stating("tls-new") };
        Expect(
            facts => new SettingsComparison(facts, "B", "a:1").Check(),
            ("", Same),
            ("", fewer with { IsCluster = true }),
            ("SettingWeakened", fewer),
            ("SettingChanges", fewer.Stating("databases")),
            ("SettingChanges", fewer with { IsUpgrade = false }),
            ("SettingWeakened", Same.With("appendonly", "yes", "no").With("save", "", "")),
            ("SettingWeakened", Same.With("enable-debug-command", "no", "local")),
            ("SettingWeakened", Same.With("tls-port", "1", "0")),
            ("SettingWeakened", optional.With("tls-port", "1", "1")),
            ("SettingChanges", optional),
            ("SettingWeakened", Same.With("unixsocket", "/s", "/s").With("unixsocketperm", "770", "0")),
            ("", Same.With("unixsocket", "", "").With("unixsocketperm", "770", "0")),
            ("SettingChanges", Same.With("appendfsync", "no", "always")),
            ("SettingCopiedUntilRestart", memory),
            ("SettingCopied", changed with { IsSupervised = true }),
            ("SettingChanges", changed.Stating("maxmemory")),
            ("SettingChanges", memory with { Before = memory.Before with { Initial = memory.Before.Values } }),
            ("SettingChanges", memory with { IsUpgrade = false, Before = memory.Before.Stating("maxmemory") }),
            ("SettingCopiedUntilRestart", changed with { IsUpgrade = false, Before = changed.Before.Stating("maxmemory") }),
            ("SettingDropped", changed with { After = Same.After with { Values = [] } }),
            ("ProtectiveSettingDropped", dropped),
            ("SettingDropped", dropped with { IsUpgrade = false }),
            ("SettingChanges", Same.With("acl-pubsub-default", "resetchannels", "allchannels")),
            ("DefaultsChange", Same.With("repl-diskless-sync", "no", "yes"))
        );
    }

    [Theory]
    [InlineData("on #1 ~a -@all +get +@hash", "on #1 ~a resetchannels -@all +@hash +get", true)]
    [InlineData("on -@all (alldbs ~a +get)", "on -@all (~a +get)", true)]
    [InlineData("on #1 -@all", "on #1 #2 -@all", false)]
    [InlineData("on -@all", "on &* -@all", false)]
    [InlineData("on ~a +get (~b +set)", "on ~b +get (~a +set)", false)]
    [InlineData("", "off -@all", false)]
    public void CopiedUser_MayDifferOnlyInSpelling(string given, string shown, bool isSame) =>
        Assert.Equal(isSame, UserCopy.ShowsRules(given, shown));

    [Theory]
    [InlineData("protected-mode", false, true)]
    [InlineData("tls-cert-file", true, false)]
    [InlineData("maxmemory", false, false)]
    [InlineData("maxmemory", true, true)]
    public void SettingChangedInTarget_IsUndoneUnlessAnOperatorNeedsIt(string name, bool isCopy, bool isUndone) =>
        Assert.Equal(isUndone, Same.With(name, "1", "2").Stating(name).Unwanted([name], isCopy).Any());

    [Fact]
    public void Upgrade_NamesWhatLimitsARollback()
    {
        var same = new UpgradeCheck(null, null, false, false, true);
        Expect(
            facts => facts.Check("A", "B", []),
            ("", same with { OtherOwner = "redis" }),
            ("FewerServers", same with { Unmatched = 1 }),
            ("SocketOwnerChanges", same with { OtherOwner = "redis", HasSocket = true }),
            ("OwnerChanges", same with { OtherOwner = "redis", IsOtherClosed = true }),
            ("NeverLocked", same with { MayLock = false })
        );
        Expect(
            rules => same.Check("A", "B", (Pair with { Users = [new("a", "", rules, false, true, false)] }).CheckWayBack()),
            ("", "+get"),
            ("NoRollback", "+hexpire")
        );
    }

    [Theory]
    [InlineData("rename-command KEYS \"\"", true, "")]
    [InlineData("rename-command scan \"\"", true, "CopyNotCompared")]
    [InlineData("rename-command scan \"\"", false, "")]
    public void UpgradePlan_NamesAHiddenScan_BeforeTheFirstRestart(string line, bool verifies, string ids) =>
        Assert.Equal(ids, Upgrade.CheckSwitch(HostConfig.Parse(line), verifies).Ids());

    [Fact]
    public void Sentinel_KeepsItsStateAndLogin()
    {
        var check = new SentinelCheck("sentinel monitor m a 1 2\nsentinel auth-pass m old");
        var user = new UserDifference("default", "on", $"on #{DeclaredUsers.Hash("old")}", false, true, false);
        Expect(
            ("", check.Check(Pair with { Users = [user] }, "sentinel monitor m b 3 2\nsentinel parallel-syncs m 1", true)),
            ("SentinelLockedOut", check.Check(Pair with { Users = [user with { After = "on #2" }] }, "", true)),
            ("SentinelLineIgnored", check.Check(Pair, "sentinel monitor m a 1 3", true)),
            ("", new SentinelCheck("").Check(Pair, "", false)),
            ("", new SentinelCheck("").Check(Pair with { Settings = Same with { IsUpgrade = false } }, "", true)),
            ("ExternalSentinel", new SentinelCheck("").Check(Pair, "", true))
        );
    }

    // These report an error, a timeout or the result of a query. Only their texts are tested here.
    [Fact]
    public void Events_TakeTheirValues() =>
        Assert.All(
            [
                Limits.FieldTtls.Of(0, "key", "B"),
                Limits.TypesPartlyChecked.Of(),
                LogicalCopy.ExpiryNotRestored.Of("B", "error"),
                LogicalCopy.FullCopyInPause.Of("SWAPDB"),
                InstanceManager.SupervisorError.Of("error"),
                Role.RoleNotSaved.Of("error"),
            ],
            finding => Assert.DoesNotContain('{', finding.Message)
        );
}
