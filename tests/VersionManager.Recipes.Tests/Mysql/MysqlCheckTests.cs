using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Checking;
using VersionManager.Recipes.Mysql.Copying;
using VersionManager.Recipes.Mysql.Servers;
using static VersionManager.Recipes.Tests.MysqlFixtures;

namespace VersionManager.Recipes.Tests;

public sealed class MysqlCheckTests
{
    private static readonly ServerFacts Server = Recorded.Facts<ServerFacts>("Mysql/server.json");
    private static readonly VersionFacts Upgrade = Recorded.Facts<VersionFacts>("Mysql/versions.json");

    [Theory]
    [InlineData("TransactionVersioning")]
    [InlineData("MemoryTableTrigger")]
    [InlineData("QuotedSchemaName")]
    [InlineData("TlsFileName")]
    [InlineData("StopwordTable")]
    [InlineData("EncryptedTable")]
    [InlineData("GeneralTablespace")]
    [InlineData("ExternalDataFile")]
    [InlineData("ResourceGroup")]
    [InlineData("ReplicationFilter")]
    [InlineData("NamedChannel")]
    [InlineData("ChannelOptions")]
    public void Server_NamesWhatAProbeFound(string id) =>
        Assert.Matches(
            $@"not supported: app\.t\. [A-Z].+\. \[{id}\]$",
            $"{(Server with { Found = Found(id) }).Check().Single()}"
        );

    [Fact]
    public void Server_MustLogAndCountEverything()
    {
        Assert.Empty(Server.Check());
        Assert.Equal(
            "RequiredSettings",
            (Server with { Variables = Set(Server.Variables, "binlog_format=MIXED") }).Check().Ids()
        );
        Assert.Equal("InstrumentsOff", (Server with { BlindSpots = ["thread_instrumentation"] }).Check().Ids());
        Assert.Equal("BinaryLogFilter", (Server with { FilteredSchemas = ["app"] }).Check().Ids());
    }

    [Fact]
    public void Versions_NameWhatTheTargetLacks()
    {
        Assert.Empty(Upgrade.Check());
        Assert.Equal("MissingPlugin", (Upgrade with { LoadedPlugins = ["audit_log"] }).Check().Ids());
        Assert.Equal("", (Upgrade with { LoadedPlugins = ["BINLOG"], Executed = "a:1-5:tag:1" }).Check().Ids());
        Assert.Equal("TableNameCase", (Upgrade with { FoldsNamesAlike = false }).Check().Ids());
        Assert.Equal("TaggedGtid", (Upgrade with { Target = Upgrade.Source, Executed = "a:1-5:tag:1" }).Check().Ids());
        Assert.Equal("", (Upgrade with { Target = Upgrade.Source, Executed = "a:1-5:7,\nb:1" }).Check().Ids());
        Assert.Equal("ReservedWord", (Upgrade with { ReservedWords = [("QUALIFY", "app.t")] }).Check().Ids());
        Assert.Equal("ShortUuidGoesBack", (Upgrade with { ShortUuidsStayLower = true }).Check().Ids());
    }

    [Theory]
    [InlineData("mysql_native_password", "= ON")]
    [InlineData("auth_socket", "Load it")]
    public void Versions_SayHowToEnableALogin(string plugin, string remedy) =>
        Assert.Matches(
            $"{remedy} in its my.cnf.*: a@%, b@%.*LoginPluginDisabled",
            $"{(Upgrade with { Accounts = [("a@%", plugin), ("b@%", plugin)] }).Check().Single()}"
        );

    [Theory]
    [InlineData("8.0.31", "8.0.42", true, "InstantColumnClone InstantColumnCrash TableWithoutKey InstantColumnCorruption")]
    [InlineData("8.0.33", "8.0.42", true, "InstantColumnClone InstantColumnCrash TableWithoutKey")]
    [InlineData("8.0.37", "8.0.38", true, "TooManyTables InstantColumnCrash TableWithoutKey")]
    [InlineData("8.0.40", "8.4.3", true, "FloatAutoIncrement NonUniqueForeignKey PartitionByPrefix TableWithoutKey")]
    [InlineData("8.4.2", "8.4.3", true, "FloatAutoIncrement PartitionByPrefix InstantColumnCrash TableWithoutKey")]
    [InlineData("8.4.2", "8.4.1", false, "FloatAutoIncrement PartitionByPrefix TooManyTables")]
    [InlineData("8.4.1", "8.0.31", false, "")]
    public void Versions_WhereEveryConditionHolds_NameTheirIssues(string source, string target, bool isForward, string ids)
    {
        VersionFacts facts = Upgrade with { Source = new(source), Target = new(target), IsForward = isForward };
        var all = Found(
            "FloatAutoIncrement NonUniqueForeignKey PartitionByPrefix TooManyTables "
                + "InstantColumnClone InstantColumnCrash TableWithoutKey InstantColumnCorruption"
        );

        Assert.Empty(facts.Check());
        Assert.Equal(ids, (facts with { Found = all }).Check().Ids());
    }

    [Theory]
    [InlineData("a b", "b", "")]
    [InlineData("a b", "", "")]
    [InlineData("a", "x", "ForeignReplica")]
    [InlineData("a b c", "b", "ForeignReplica")]
    public void Primary_HasOnlyTheMembersAsReaders(string members, string readers, string ids) =>
        Assert.Equal(ids, new RoleFacts(Words(members), [.. Words(readers)], null).Check().Ids());

    [Fact]
    public void Replica_MustBeAbleToFollowTheNewPrimary()
    {
        var channel = new ChannelFacts("n1", ["10.0.0.1"], null, "replicator", NeedsKey: false);
        static string Ids(ChannelFacts primary, params List<string> readers) =>
            new RoleFacts(["10.0.0.1", "10.0.0.2"], readers, primary).Check().Ids();

        Assert.Equal("", Ids(channel));
        Assert.Equal("CascadingReplica", Ids(channel, "n3"));
        Assert.Equal("NotReplicating", Ids(channel with { Problem = "Stopped.", Addresses = [] }));
        Assert.Equal("ForeignPrimary", Ids(channel with { Addresses = ["10.0.0.9"] }));
        Assert.Equal("ChannelWithoutKey", Ids(channel with { NeedsKey = true }));
        Assert.Equal("ChannelWithoutLogin", Ids(channel with { User = "" }));
    }

    [Fact]
    public void Copy_NamesWhatStopsItOrItsRollback()
    {
        var limits = new LogicalLimits(["app.v"], [], [], ["app.t.j"]);
        var copy = new FullCopy("No copy.", null, 1 << 20, 129 << 20);

        Assert.Equal("", new CopyFacts("2.0", null, copy).Check().Ids());
        Assert.Equal("RollbackCannotCopy", new CopyFacts("2.0", limits, null).Check().Ids());
        Assert.Equal("RollbackCannotCopy", new CopyFacts("2.0", limits, copy).Check().Ids());
        var withCode = new CopyFacts("2.0", null, copy) { OfDump = [InvokerViews.CodeRunsAsSuperuser.Of("app.g")] };
        Assert.Equal("RollbackRunsCode", withCode.Check().Ids());
        Assert.Equal("CopyIsLogical CodeRunsAsSuperuser", (withCode with { Copy = copy with { Obstacle = "x" } }).Check().Ids());
        Assert.Equal("CopyIsLogical", new CopyFacts("2.0", new([], [], [], []), copy with { Obstacle = "x" }).Check().Ids());
        Assert.Equal("LogicalCopyImpossible", new CopyFacts("2.0", limits, copy with { Obstacle = "x" }).Check().Ids());
        Assert.Equal("", new CopyFacts("1.0", null, copy with { Obstacle = "x" }, IsForward: false).Check().Ids());
        FollowFacts ofOldRecipe = new(default, [], AlwaysCopies: false) { OlderHasOldRecipe = true };
        Assert.Equal(
            "NoRollback",
            new CopyFacts("2.0", null, null) { Following = ofOldRecipe }
                .Check()
                .Ids()
        );
        Assert.Equal("NoSpaceForCopy", new CopyFacts("2.0", null, copy with { Bytes = copy.Bytes + 1 }).Check().Ids());
        Assert.EndsWith("by replication.", new CopyFacts("2.0", null, null).Describe()[0].Message);
        Assert.StartsWith("About 1", new CopyFacts("2.0", null, copy).Describe()[1].Message);
    }

    [Theory]
    [InlineData("older")]
    [InlineData("plugin")]
    [InlineData("encryption")]
    [InlineData("mysqld")]
    [InlineData("page size")]
    public void Clone_FallsBackUnlessItIsForced(string reason)
    {
        var facts = new CloneFacts(
            reason == "older",
            reason != "plugin",
            reason != "page size",
            reason != "encryption",
            reason != "mysqld"
        );

        Assert.Contains(reason, CloneFacts.FindObstacle("auto", true, () => facts));
        Assert.EndsWith(
            "[PhysicalCopyImpossible]",
            Assert.Throws<HookException>(() => CloneFacts.FindObstacle("physical", true, () => facts)).Message
        );
    }

    [Theory]
    [InlineData("auto", true, null)]
    [InlineData("physical", true, null)]
    [InlineData("physical", false, "it goes to an older release")]
    [InlineData("logical", true, "MYSQL_COPY_METHOD asks for that")]
    public void Clone_IsForUpgrades(string method, bool isForward, string? obstacle) =>
        Assert.Equal(obstacle, CloneFacts.FindObstacle(method, isForward, () => new(false, true, true, true, true)));

    [Theory]
    [InlineData(127, 0, false)]
    [InlineData(327, 100, false)]
    [InlineData(328, 100, true)]
    public void Clone_StopsBeforeTheDiskIsFull(long free, long added, bool continues) =>
        Assert.Equal(continues, PhysicalCopy.HasSpace(free << 20, added << 20));

    [Theory]
    [InlineData(1064, false, "UnparsableProgram")]
    [InlineData(1193, true, "UnparsableProgram")]
    [InlineData(1193, false, null)]
    [InlineData(1295, true, null)]
    public void Program_IsRefusedOnlyForErrorsThatACopyWouldKeep(int error, bool hasPlugins, string? id) =>
        Assert.Equal(id, StoredPrograms.Rejects(error, hasPlugins) ? StoredPrograms.UnparsableProgram.Id : null);

    [Theory]
    [InlineData("1064", "0", true)]
    [InlineData("0", "1236", true)]
    [InlineData("1205", "0", false)]
    [InlineData("1114", "0", false)]
    [InlineData("0", "2003", false)]
    public void Channel_NeedsARebuild_UnlessItCanRecover(string applier, string receiver, bool isPermanent) =>
        Assert.Equal(isPermanent, Channel.IsPermanent(applier, receiver));

    [Theory]
    [InlineData("Query: 'alter user a identified by 'text''", false)]
    [InlineData("Query: 'SET PASSWORD FOR a = 'text''", false)]
    [InlineData("Query: 'ALTER TABLE t ADD password text'", true)]
    public void Channel_QuotesNoPassword(string error, bool isShown) =>
        Assert.Equal(isShown, Channel.WithoutPassword(error).Contains("text", StringComparison.Ordinal));
}
