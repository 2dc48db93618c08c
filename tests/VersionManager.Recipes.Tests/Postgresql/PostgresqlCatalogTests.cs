using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Postgresql.Checking;
using static VersionManager.Recipes.Tests.CheckCases;

namespace VersionManager.Recipes.Tests;

public sealed class PostgresqlCatalogTests
{
    private static readonly SourceFacts Hazards = Output("check-server", CatalogJson.Default.SourceFacts);
    private static readonly TargetFacts Target = Output("describe-target", CatalogJson.Default.TargetFacts);
    private static readonly DatabaseFacts Shop = Output("check-database", CatalogJson.Default.DatabaseFacts);
    private static readonly ExpressionFacts Expressions = Output("check-expressions", CatalogJson.Default.ExpressionFacts);
    private static readonly DatabaseFacts Empty = new("shop", [], [], [], [], [], [], [], [], false, [], [], [], null, null);
    private static readonly SourceFacts Plain = Hazards with
    {
        Databases = [],
        PreparedTransactions = [],
        Subscriptions = [],
        RoleCreators = [],
        LoginsWithoutScram = [],
        SystemSettings = [],
        SessionDefaults = [],
    };
    private static readonly PrimaryFacts Upgrade = new(Up(), Plain, Target, CopyMethod.Logical) { FreeBytes = 1L << 40 };

    [Fact]
    public void Server_Hazards_AreNamed()
    {
        Expect("", Server(Plain));
        Expect(
            "ClosedDatabase PreparedTransaction SubscriptionLost CreateRoleNarrows RoleLockedOut "
                + "SettingNotCopied FenceWeakened",
            Server(Hazards)
        );
        Expect("OnlyTemplates OtherSuperuser", Server(Plain with { Streams = 0, BootstrapUser = "admin" }));
        Says("create it again with copy_data = false", Server(Hazards));
        Expect(
            "FailoverManagerLoaded",
            Server(Plain with { Settings = new(Plain.Settings) { ["shared_preload_libraries"] = "auto_explain, repmgr" } })
        );
        Expect("EndsReverseReplication", Server(Plain with { IsFollowed = true }));
        Expect("", Server(Upgrade with { Request = Back(), Source = Plain with { IsFollowed = true } }));
        Expect("MembershipOptions", Server(Plain with { MembersWithOptions = [new("a", "b")], RoleCreators = ["a"] }, 15));
        Expect("", Server(Plain with { Major = 16, MembersWithOptions = [new("a", "b")], RoleCreators = ["a"] }, 16));
        Expect("CreateRoleWidens", Server(Plain with { Major = 17, RoleCreators = ["a"] }, 15));
        Expect(
            "",
            Server(
                Upgrade with
                {
                    Source = Plain with { Major = 17, RoleCreators = ["a"] },
                    Target = Target with { Major = 15, RoleCreators = ["a"] },
                }
            )
        );
        Expect("DatabaseNameNotUtf8", Server(Upgrade with { UnreachableDatabases = ["caf?"] }));
        Assert.DoesNotContain(
            "RoleLockedOut",
            Server(Upgrade with { Source = Hazards, Target = Target with { ScramOnly = false } }).Ids()
        );
    }

    [Theory]
    [InlineData(11, false, "UnsupportedVersion")]
    [InlineData(12, false, "")]
    [InlineData(14, true, "UnsupportedVersion")]
    [InlineData(15, true, "")]
    public void Version_TooOld_IsRefused(int major, bool isNewer, string ids) =>
        Expect(ids, ServerDecision.Version("1.0", major, isNewer));

    [Theory]
    [InlineData("wal_level", "replica", 18, "WalLevelTooLow", "RollbackNeedsSetting")]
    [InlineData("output_plugin_libraries", "my_pgoutput", 18, "PgoutputNotAllowed", "PgoutputNotAllowed")]
    [InlineData("output_plugin_libraries", "wal2json, pgoutput", 18, "", "")]
    [InlineData("max_wal_senders", "3", 18, "", "")]
    [InlineData("max_wal_senders", "2", 18, "ReplicationLimit", "RollbackNeedsSetting")]
    [InlineData("max_replication_slots", "2", 18, "ReplicationLimit", "RollbackNeedsSetting")]
    [InlineData("max_replication_slots", "2", 17, "ReplicationLimit", "ReplicationLimit RollbackNeedsSetting")]
    [InlineData("max_worker_processes", "3", 18, "RollbackNeedsSetting", "ReplicationLimit")]
    [InlineData("max_active_replication_origins", "2", 18, "RollbackNeedsSetting", "ReplicationLimit")]
    public void Server_ThreeDatabases_NeedSettings(string name, string value, int major, string onSource, string onTarget)
    {
        Expect(onSource, Server(Plain with { Settings = new(Plain.Settings) { [name] = value } }, major));
        TargetFacts target = Target with
        {
            Major = major,
            Settings = new(Target.Settings) { [name] = value },
        };
        Expect(onTarget, Server(Upgrade with { Target = target }));
    }

    [Theory]
    [InlineData("Logical", false, 100, 200, "Copies 4 databases (100 MB) from PostgreSQL 15 to 18")]
    [InlineData("Logical", false, 5000, 6024, "Copies")]
    [InlineData("Physical", false, 100, 110, "with a file copy")]
    [InlineData("Physical", true, 100, 0, "Completes the copy")]
    [InlineData("Followed", false, 100, 0, "Completes the reverse")]
    public void Server_Method_DecidesTheSpace(string method, bool isFinished, long size, long needed, string note)
    {
        PrimaryFacts facts = new(Up(), Plain with { Bytes = size << 20 }, Target, Enum.Parse<CopyMethod>(method))
        {
            IsFinished = isFinished,
        };
        Says(note, Assert.Single(Server(facts with { FreeBytes = needed << 20 })));
        Expect("NoSpaceForCopy", Server(facts with { FreeBytes = (needed << 20) - 1 }));
    }

    [Theory]
    [InlineData("a\nb", null, 18, "DatabaseNameLineBreak")]
    [InlineData("vmproxy_cutover", "c", 18, "UnfinishedSource")]
    [InlineData("vmproxy_cutover2", "c", 18, "ReservedDatabase")]
    [InlineData("shop", "b", 16, "MissingLocaleProvider")]
    [InlineData("shop", "b", 17, "")]
    [InlineData("shop", "i", 14, "MissingLocaleProvider")]
    [InlineData("shop", "i", 15, "")]
    public void Server_Database_MustBeCreatable(string name, string? provider, int major, string ids) =>
        Expect(ids, Server(Plain with { Databases = [new(name, name, true, provider)] }, major));

    [Theory]
    [InlineData("old_snapshot_threshold", "1", "integer", "postmaster", "note")]
    [InlineData("db_user_namespace", "on", "bool", "sighup", "TargetLacksSetting")]
    [InlineData("archive_command", "cp", "string", "sighup", "SettingNotCopied")]
    [InlineData("archive_command", "", "string", "sighup", "")]
    [InlineData("cluster_name", "shop", "string", "postmaster", "note")]
    [InlineData("DateStyle", "German", "string", "user", "")]
    [InlineData("synchronous_commit", "on", "enum", "user", "")]
    [InlineData("synchronous_commit", "LOCAL", "enum", "user", "FenceOverridden")]
    [InlineData("synchronous_standby_names", "", "string", "sighup", "FenceOverridden")]
    public void Server_AlterSystem_WithAWritableRole(string name, string value, string type, string context, string id)
    {
        SourceFacts source = Plain with
        {
            SystemSettings = [new(name, value, value, type, context)],
            SessionDefaults = [new("default_transaction_read_only", "off", null, null, null)],
        };
        Assert.Equal(id, string.Concat(Server(source).Skip(1).Select(finding => finding.Id ?? "note")));
    }

    [Theory]
    [InlineData(15, "ReservedSchema")]
    [InlineData(16, "SystemUserColumnInUse SystemUserColumn ReservedSchema")]
    public void Database_Hazards_DependOnTheTarget(int major, string ids) =>
        Expect($"PauseCopyTooLarge ReplicaTrigger ReplicaRule ReplicaEventTrigger {ids}", Database(Shop, major));

    [Theory]
    [InlineData(14, "StoredLexemes GeneratedLexemes")]
    [InlineData(17, "")]
    [InlineData(18, "StoredLexemes GeneratedLexemes")]
    public void Database_Lexemes_MatterOnlyWithOtherStemmers(int major, string ids) =>
        Expect(ids, Database(Empty with { StoredLexemes = ["t.kept"], GeneratedLexemes = ["t.words"] }, major));

    [Theory]
    [InlineData(CopyMethod.Logical, "ColumnsReordered")]
    [InlineData(CopyMethod.Physical, "")]
    [InlineData(CopyMethod.Followed, "")]
    public void Database_ReorderedColumns_MatterOnlyInADump(CopyMethod method, string ids)
    {
        DatabaseFacts database = Empty with { ReorderedTables = ["child"] };

        Expect(ids, new DatabaseDecision(Upgrade with { Method = method }, database, new([], [], [], [], [])).Findings());
    }

    [Fact]
    public void Database_SingleHazards_HaveThresholds()
    {
        DatabaseFacts database = Empty with
        {
            VirtualColumns = ["t.c"],
            UnpublishedIdentities = Shop.UnpublishedIdentities,
            ViewFunctionsWithoutPath = Shop.ViewFunctionsWithoutPath,
        };
        Assert.Empty(Database(Empty));
        Expect("VirtualColumn RefreshWithoutSearchPath", Database(database, 17));
        Expect("UnpublishedIdentity RefreshWithoutSearchPath", Database(database));
        Expect("", Database(Empty with { Unstreamed = [new("t", "unlogged", Upgrade.PauseCopyBytes)] }));
        Assert.Contains("CronPauses", Database(Empty with { Extensions = ["pg_cron"] }).Ids());
        Expect("MissingExtension", Assert.Single(Database(Empty with { Extensions = ["postgis", "pgq"] })));
        Says("in database shop, trigger audit on public.articles would fire", Database(Shop));
        Says("in database shop, the pause copies materialized views", Database(Shop));
    }

    [Theory]
    [InlineData("Logical", "", "NeedsSearchPath ViolatedCheck")]
    [InlineData("Physical", "", "NeedsSearchPath ViolatedCheckTolerated")]
    [InlineData("Followed", "", "NeedsSearchPathTolerated ViolatedCheckTolerated")]
    [InlineData("Logical", "PLAIN literal", "NeedsSearchPathTolerated ViolatedCheck")]
    public void Expressions_Hazards_DependOnTheMethod(string method, string accepted, string ids)
    {
        PrimaryFacts facts = Upgrade with { Method = Enum.Parse<CopyMethod>(method), Request = Up(accepted.Split(' ')) };
        Expect(
            $"{ids} ViolatedCheckInPause CheckReadsTable UnvalidatedDomain",
            new DatabaseDecision(facts, Empty, Expressions).Findings()
        );
    }

    private static PrimaryFacts To(int major) => Upgrade with { Target = Target with { Major = major } };

    private static Finding[] Server(PrimaryFacts facts) => new ServerDecision(facts).Findings();

    private static Finding[] Server(SourceFacts source, int major = 18) => Server(To(major) with { Source = source });

    private static IEnumerable<Finding> Database(DatabaseFacts database, int major = 18) =>
        new DatabaseDecision(To(major), database, new([], [], [], [], [])).Findings();
}
