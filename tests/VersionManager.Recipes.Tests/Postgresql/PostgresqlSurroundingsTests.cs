using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Postgresql.Checking;
using VersionManager.Recipes.Postgresql.Copying;
using VersionManager.Recipes.Postgresql.Handovers;
using VersionManager.Recipes.Postgresql.Instance;
using VersionManager.Recipes.Postgresql.Phases;
using VersionManager.Recipes.Postgresql.Servers;
using static VersionManager.Recipes.Tests.CheckCases;

namespace VersionManager.Recipes.Tests;

public sealed class PostgresqlSurroundingsTests
{
    [Fact]
    public void Start_UnsafeConfiguration_IsRefused()
    {
        Expect("NoRootPassword", StartDecision.Password("", "md5", isImported: false));
        Expect("", StartDecision.Password("", "md5", isImported: true));
        Expect("", StartDecision.Password("", "trust", isImported: false));
        Expect("PasswordLineBreak", StartDecision.Password("a\r", "md5", isImported: false));
        Expect("OutsideStateFolders", StartDecision.Durable("PGDATA", "/srv/db2", ["/srv/db"]));
        Expect("", StartDecision.Durable("PGDATA", "/srv/db", ["/var/db", "/srv/db"]));
        Expect("OtherDataDirectory", StartDecision.DataFolder("/a", "/b"));
        Expect("", StartDecision.DataFolder("/a", "/a"));
        Expect("ArchiveNotConfined", StartDecision.Archive("always", isConfined: false));
        Expect("", StartDecision.Archive("off", isConfined: false));
        Expect("", StartDecision.Archive("on", isConfined: true));
        Expect("TrustedSocketShared", StartDecision.OwnSocket("9 1 0:5 / /tmp/postgresql rw"));
        Expect("", StartDecision.OwnSocket("9 1 0:5 / /tmp rw"));
        Expect("HostSocketNeedsRules", StartDecision.DefaultRules(true, statesMethod: true, "file", ""));
        Expect("CopiedRulesIgnored", StartDecision.DefaultRules(false, statesMethod: false, "file", "#\n host all all all md5"));
        Expect("", StartDecision.DefaultRules(false, statesMethod: true, "file", "host all all all md5"));
        Expect("", StartDecision.DefaultRules(false, statesMethod: false, "file", "host all all all reject\r\n"));
        Expect("HbaFileIgnored", StartDecision.HbaFile("/a", "/b"));
        Expect("", StartDecision.HbaFile("/a", "/a"));
        Expect("ListensOnGuestLoopback", StartDecision.Addresses("localhost, ::1,127.0.0.2", ""));
        Expect("", StartDecision.Addresses("localhost,10.0.0.1", ""));
        Expect("", StartDecision.Addresses("localhost", "#\nlisten_addresses = 'localhost'"));
        Expect("PatroniSecretMissing", StartDecision.Membership(isMember: true, isConfigured: false));
        Expect("", StartDecision.Membership(isMember: true, isConfigured: true));
        Expect("", StartDecision.Membership(isMember: false, isConfigured: false));
    }

    [Fact]
    public void Stanza_Obstacle_StopsARollbackOnlyIfItIsForeign()
    {
        StanzaFacts stanza = new(18, "/data", ["1", "2"], NamesData: false, ["1"]);
        (StanzaFacts Facts, string Up, string Back)[] cases =
        [
            (stanza, "StanzaUpgrade", "StanzaUpgrade"),
            (stanza with { NamesData = true }, "ArchiveNamesData", "ArchivingAtRisk"),
            (stanza with { Systems = [] }, "StanzaUnreadable", "ArchivingAtRisk"),
            (stanza with { Systems = ["1", null] }, "StanzaUnreadable", "ArchivingAtRisk"),
            (stanza with { Systems = ["3"], Error = "too old" }, "ForeignStanza", "ForeignStanza"),
            (stanza with { Systems = null, Error = "too old" }, "PgBackRestFails", "ArchivingAtRisk"),
        ];
        Assert.All(cases, row => Expect(row.Up, BackupCheck.Decide(Up(), row.Facts)));
        Assert.All(cases, row => Expect(row.Back, BackupCheck.Decide(Back(), row.Facts)));
    }

    [Theory]
    [InlineData("pg_dump (PostgreSQL) 15.14 (Debian 15.14-0+deb12u1)", "HostClientsTooOld")]
    [InlineData("pg_dump (PostgreSQL) 18.0", "")]
    [InlineData("", "")]
    public void HostClient_OlderThanTheTarget_Warns(string version, string ids) =>
        Expect(ids, BackupCheck.Decide(new(version, 18, "/opt/bin", "/run/postgresql", 5432)));

    [Fact]
    public void Setbacks_Message_HasTheCause()
    {
        Rule[] plain =
        [
            StartDecision.UnreadableReleaseFile,
            Setbacks.TrialSkipped,
            Setbacks.TrialTimedOut,
            Setbacks.PgUpgradeFailed,
            Setbacks.ReverseReplicationCannotStart,
            Setbacks.ReverseReplicationFailed,
            Setbacks.DropDatabaseBlocked,
            Setbacks.BackgroundTaskFailed,
        ];
        Rule[] named = [Setbacks.RoleRejected, Setbacks.ArchiveIncomplete, Setbacks.UnusedScopeRemains];
        Assert.All(plain, rule => Says("CAUSE", rule.Of("CAUSE")));
        Assert.All(named, rule => Says("CAUSE", rule.Of("1.0", "CAUSE")));
        Says("Cannot connect to version 1.0: CAUSE. Check", Server.LoginFails.Of("1.0", "CAUSE"));
        Says("as postgres: CAUSE. If", ServerFacts.LoginFailsOnHost.Of("postgres", "CAUSE"));
        Says("shop: no uuidv7. Change or drop it", Setbacks.DefinitionRejected.Of("1.0", "shop", "no uuidv7"));
    }

    [Fact]
    public void Warnings_OfTheServer_PrecedeThoseOfDatabases()
    {
        Finding database = Rule.Warning(Harm.None, "a table has no key", id: "OfDatabase").Of() with { Database = "shop" };
        Finding[] found = [database, ConsumerDecision.SlotRenamed.Of("b", "c"), ConsumerDecision.SlotContinues.Of("a")];

        Expect("SlotRenamed SlotContinues OfDatabase", Check.ServerFirst(found));
    }
}
