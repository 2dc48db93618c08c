using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Postgresql.Copying;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Tests;

public sealed class CopyDecisionTests
{
    private const long Large = 17 << 20;

    [Theory]
    [InlineData("DroppedColumn", 140005, 180006, "Physical", true)]
    [InlineData("DroppedColumn", 140005, 180006, "Logical", true)]
    [InlineData("DroppedColumn", 120014, 180006, "Logical", true)]
    [InlineData("DroppedColumn", 140008, 180006, "Physical", false)]
    [InlineData("DroppedColumn", 140008, 150002, "Physical", true)]
    [InlineData("DroppedColumn", 140008, 150002, "Logical", false)]
    [InlineData("DroppedColumn", 140008, 150003, "Physical", false)]
    [InlineData("AddedDefault", 150005, 180006, "Logical", true)]
    [InlineData("AddedDefault", 140005, 160001, "Physical", true)]
    [InlineData("AddedDefault", 140005, 160002, "Physical", false)]
    [InlineData("InvalidIndex", 170011, 180006, "Logical", true)]
    [InlineData("InvalidIndex", 170012, 180006, "Logical", false)]
    [InlineData("InvalidIndex", 150018, 170011, "Logical", false)]
    [InlineData("GeneratedColumn", 120002, 180006, "Logical", true)]
    [InlineData("GeneratedColumn", 120003, 180006, "Logical", false)]
    public void Avoided_Upgrade_HasTraitsOfBothDirections(string trait, int from, int to, string method, bool isAvoided)
    {
        var decision = new CopyDecision(Facts(from, to, Enum.Parse<Trait>(trait)), Enum.Parse<CopyMethod>(method));
        Assert.Equal(isAvoided, decision.Avoided().Contains(Enum.Parse<Trait>(trait)));
        Assert.Null(decision.ReverseObstacle());
    }

    [Fact]
    public void Avoided_WithoutReverseReplication_IgnoresTheWayBack()
    {
        CopyFacts facts = Facts(140005, 180006, Trait.DroppedColumn) with { WantsReverseReplication = false };
        Assert.Empty(new CopyDecision(facts, CopyMethod.Physical).Avoided());
    }

    [Fact]
    public void Avoided_FullRollback_HasOnlyThePublishersTraits()
    {
        CopyFacts facts = Facts(150001, 140005, Trait.DroppedColumn) with { IsForward = false };
        Assert.Equal([Trait.AddedDefault], new CopyDecision(facts, CopyMethod.Logical).Avoided());
    }

    [Fact]
    public void ReverseObstacle_TableTooLargeForThePause_NamesItAndStreamsForward()
    {
        var decision = new CopyDecision(Facts(140005, 180006, Trait.DroppedColumn, Large), CopyMethod.Physical);
        Assert.Matches("PostgreSQL 14.5 .* the object", decision.ReverseObstacle());
        Assert.Empty(decision.Avoided());
        Assert.Equal([Trait.DroppedColumn], decision.UnsafeBackward());
    }

    [Theory]
    [InlineData("DroppedColumn", Large, 140008, 150002, true)]
    [InlineData("DroppedColumn", 0, 140008, 150002, false)]
    [InlineData("DroppedColumn", Large, 140005, 150003, false)]
    [InlineData("AclColumn", 0, 150018, 170000, true)]
    [InlineData("AclColumn", 0, 160000, 170000, false)]
    [InlineData("AclColumn", 0, 140005, 150018, false)]
    [InlineData("RegColumn", 0, 170000, 180006, true)]
    public void PhysicalObstacle_Object_DependsOnVersions(string trait, long bytes, int from, int to, bool isObstacle) =>
        Assert.Equal(isObstacle, CopyDecision.PhysicalObstacle(Facts(from, to, Enum.Parse<Trait>(trait), bytes)) is not null);

    [Theory]
    [InlineData(140005, 180002, true)]
    [InlineData(180001, 180006, true)]
    [InlineData(180002, 180006, false)]
    [InlineData(140005, 170009, false)]
    public void Reindexed_Ltree_WhenTheUpgradeCrossesTheChange(int from, int to, bool isRebuilt) =>
        Assert.Equal(
            isRebuilt,
            new CopyDecision(Facts(from, to, Trait.LtreeIndex), CopyMethod.Physical).Reindexed().Contains(Trait.LtreeIndex)
        );

    [Theory]
    [InlineData(160000, 160001, true)]
    [InlineData(150004, 180006, true)]
    [InlineData(150005, 180006, false)]
    public void Reindexed_Interval_WhenTheUpgradeCrossesTheFix(int from, int to, bool isRebuilt) =>
        Assert.Equal(
            isRebuilt,
            new CopyDecision(Facts(from, to, Trait.IntervalIndex), CopyMethod.Physical).Reindexed().Contains(Trait.IntervalIndex)
        );

    [Theory]
    [InlineData("auto", 0, 0, null, "Logical")]
    [InlineData("auto", 1 << 30, 0, null, "Logical Physical")]
    [InlineData("auto", 0, Counters.Most, null, "Logical Physical")]
    [InlineData("auto", 0, Counters.Most, "a library writes", "Logical")]
    [InlineData("logical", 1 << 30, Counters.Most, null, "Logical")]
    [InlineData("physical", 0, 0, null, "Physical")]
    public void Foresee_BeforeAnImport_HasPossibleMethods(string option, long bytes, long lag, string? obstacle, string methods)
    {
        var facts = new CopyFacts(150010, 180006, IsForward: true, []) { Lag = new(lag, 0) };

        Assert.Equal(methods, string.Join(' ', MethodDecision.Foresee(option, bytes, facts, obstacle)));
    }

    [Theory]
    [InlineData("TransactionId", Counters.Quick, "Logical", "", "")]
    [InlineData("TransactionId", Counters.Most, "Logical", "", "note")]
    [InlineData("TransactionId", Counters.Most + 1, "Logical", "", "StoredCounters")]
    [InlineData("TransactionId", Counters.Most + 1, "Followed", "", "StoredCounters")]
    [InlineData("TransactionId", Counters.Most + 1, "Physical", "", "")]
    [InlineData("TransactionId", Counters.Most + 1, "Logical", "transaction_ids", "note")]
    [InlineData("GeneratedColumn", Counters.Most, "Logical", "", "note")]
    [InlineData("GeneratedColumn", Counters.Most + 1, "Logical", "", "CountersRepeat")]
    [InlineData("WalPosition", 0, "Physical", "", "RollbackLowersWalPositions")]
    [InlineData("WalPosition", 0, "Logical", "", "StoredWalPositions")]
    [InlineData("WalPosition", 0, "Logical", "wal_positions", "")]
    [InlineData("CatalogOid", 0, "Physical", "", "RollbackChangesOids")]
    [InlineData("CatalogOid", 0, "Logical", "", "StoredOids")]
    [InlineData("CatalogOid", 0, "Logical", "object_ids", "")]
    [InlineData("NullableChild", 0, "Physical", "", "UnrestorableDefinition")]
    public void Findings_StoredValues_HaveTheirRule(string trait, long lag, string method, string accepted, string id)
    {
        CopyFacts facts = Facts(170012, 180006, Enum.Parse<Trait>(trait)) with
        {
            Lag = new(lag, 0),
            Accepts = name => name == accepted,
        };
        IEnumerable<Finding> findings = new CopyDecision(facts, Enum.Parse<CopyMethod>(method)).Findings();
        Assert.Equal(id, string.Join(' ', findings.Select(finding => finding.Id ?? "note")));
    }

    [Theory]
    [InlineData(150018, 160000, true)]
    [InlineData(140005, 180006, true)]
    [InlineData(140005, 150018, false)]
    [InlineData(160000, 180006, false)]
    public void Findings_Incompatibility_RefusesWhenTheUpgradeCrossesIt(int from, int to, bool isRefused) =>
        Assert.Equal(
            isRefused,
            new CopyDecision(Facts(from, to, Trait.GeneratedChild), CopyMethod.Logical).Findings().Texts(Severity.Refusal) is [_]
        );

    [Fact]
    public void Findings_OldMinorVersion_NamesEachServerOnce()
    {
        Finding fact = Assert.Single(new CopyDecision(Facts(160004, 180006, Trait.LtreeIndex), CopyMethod.Logical).Findings());
        Assert.Matches(@"^In rare cases PostgreSQL 16.4 can lose changes.*one of \d+ known.*RareReplicationBugs", $"{fact}");
        Assert.Equal(Severity.Note, fact.Severity);
    }

    [Theory]
    [InlineData("15.18", "15.14", true)]
    [InlineData("15.18", "15.18", false)]
    [InlineData("15.19", "15.14", false)]
    [InlineData("15.1", "15.0", false)]
    public void CannotReplay_PackageUpdatedUnderTheServer_DependsOnTheProgram(string program, string writer, bool expected) =>
        Assert.Equal(expected, KnownBugs.CannotReplay(program, writer));

    [Theory]
    [InlineData(160009, "transaction_timeout=0", false)]
    [InlineData(170000, "transaction_timeout=0", true)]
    [InlineData(170012, "max_parallel_maintenance_workers=0", false)]
    [InlineData(180004, "max_parallel_maintenance_workers=0", true)]
    [InlineData(180006, "max_parallel_maintenance_workers=0", false)]
    public void SettingsOf_Version_HasWhatItNeeds(int version, string setting, bool expected) =>
        Assert.Equal(expected, Server.SettingsOf(version).Contains(setting));

    [Theory]
    [InlineData("LargeObject", Counters.Quick, false)]
    [InlineData("LargeObject", Counters.Quick + 1, true)]
    [InlineData("CatalogOid", 0, true)]
    [InlineData("ExtensionTables", 0, true)]
    public void PrefersPhysical_WhatADumpWouldChange_IsTrue(string trait, long oids, bool expected) =>
        Assert.Equal(
            expected,
            CopyDecision.PrefersPhysical(Facts(170009, 180006, Enum.Parse<Trait>(trait)) with { Lag = new(0, oids) })
        );

    [Theory]
    [InlineData(true, -5000L)]
    [InlineData(true, Counters.Most, 20_000_000L, 2_000_000L, 200_000L, 20_000L)]
    [InlineData(true, 1_000_000L, 1_000_000L)]
    [InlineData(false, Counters.Most + 1)]
    public void Chase_BusySource_RepeatsWhileTheLagShrinks(bool isWithinLimit, params long[] lags)
    {
        var left = new Queue<long>(lags);
        Assert.Equal(isWithinLimit, Counters.Chase(new(Counters.Most, Counters.Most), () => new(left.Dequeue(), 0)));
        Assert.Empty(left);
    }

    private static CopyFacts Facts(int from, int to, Trait trait, long bytes = 8192) =>
        new(from, to, IsForward: true, [new(trait, "the object", bytes)]);
}
