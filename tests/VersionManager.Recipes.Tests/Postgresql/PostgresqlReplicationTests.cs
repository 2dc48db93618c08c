using System.Text.Json.Nodes;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Postgresql.Checking;
using VersionManager.Recipes.Postgresql.Copying;
using static VersionManager.Recipes.Tests.CheckCases;

namespace VersionManager.Recipes.Tests;

public sealed class PostgresqlReplicationTests
{
    [Theory]
    [InlineData("Primary", "Streaming", 3, null, "TargetIsStandby", "RolesDiffer")]
    [InlineData("Streaming", "Primary", 3, null, "", "RolesDiffer")]
    [InlineData("Streaming", "Streaming", 1, null, "SourceIsLoneStandby", "SourceIsLoneStandby")]
    [InlineData("Disconnected", "Streaming", 2, null, "NotReplicating", "NotReplicating")]
    [InlineData("Streaming", "Disconnected", 2, null, "", "TargetNotStreaming")]
    [InlineData("Streaming", "Streaming", 2, "PGDATA is a link", "DataNotReplaceable", "")]
    public void Roles_Standby_MustStream(string source, string target, int members, string? obstacle, string up, string back)
    {
        RoleFacts facts = new(Enum.Parse<ServerRole>(source), Enum.Parse<ServerRole>(target), members, false, obstacle);
        Expect(up, StandbyDecision.Roles(Up(), facts));
        Expect(back, StandbyDecision.Roles(Back(), facts));
        Says(
            "patroni.yml, switch over",
            StandbyDecision.Roles(Back(), facts with { Source = ServerRole.Primary, HasPatroni = true })
        );
    }

    [Fact]
    public void Replicas_OutsideTheApplication_AreRefused()
    {
        string[] members = ["10.0.0.1", "10.0.0.2"];
        ReplicaFacts idle = Output("check-replicas", CatalogJson.Default.ReplicaFacts);
        ReplicaFacts used = idle with { Slots = [new("n2", 7)], Replicas = [new(7, "n2", members[1], Replays: true)] };
        Finding[] Decide(ReplicaFacts facts) => StandbyDecision.Replicas(facts, members);
        Expect("PhysicalSlotLost", Decide(idle with { HasPatroni = true }));
        Expect("", Decide(idle with { HasPatroni = true, IsStandby = true, SynchronousNames = "*" }));
        Expect("", Decide(used with { ApplyDelay = "1h" }));
        Expect("ApplyDelay", Decide(used with { ApplyDelay = "1h", IsStandby = true }));
        Expect("SynchronousWildcard", Decide(used with { SynchronousNames = "ANY 1 (*)" }));
        Expect("ForeignReplica", Decide(used with { Slots = [], Replicas = [new(7, "local", null, Replays: true)] }));
        Expect("ForeignReplica", Decide(used with { Slots = [], Replicas = [new(7, "wal", members[1], Replays: false)] }));
        Expect("PhysicalSlotLost ForeignReplica", StandbyDecision.Replicas(used, members[1..]));
    }

    [Theory]
    [InlineData("pause", "false", "")]
    [InlineData("pause", "true", "PatroniPausedAtSwitch")]
    [InlineData("ignore_slots", "[{'plugin': 'pgoutput'}]", "PatroniDropsRecipeSlots")]
    [InlineData("ignore_slots", "[]", "PatroniDropsRecipeSlots")]
    [InlineData("slots", "{}", "")]
    [InlineData("slots", "{'feed': null}", "PatroniRetainsWal")]
    [InlineData("postgresql", "{'pre_promote': 'fence.sh'}", "PatroniScriptAtSwitch")]
    [InlineData("synchronous_mode_strict", "'on'", "PatroniStrictAtSwitch")]
    [InlineData("synchronous_mode", "true", "PatroniWeakensFence")]
    [InlineData("postgresql", "{'parameters': {'work_mem': 9}}", "PatroniOverridesRelease")]
    public void Patroni_DynamicSetting_IsJudged(string key, string value, string ids)
    {
        PatroniFacts facts = Cluster();
        facts.Dynamic[key] = Json(value);
        Expect(ids, new PatroniDecision(Up(), facts).Findings().Where(finding => finding.Id != "PatroniScopeChanges"));
    }

    [Theory]
    [InlineData(15, "2.1.0", "")]
    [InlineData(16, "3.0.2", "PatroniPredatesTarget")]
    [InlineData(17, "3.3.3", "")]
    [InlineData(18, "4.0.6", "PatroniPredatesTarget")]
    public void Patroni_Program_MustKnowTheTarget(int major, string version, string ids) =>
        Expect(
            ids,
            new PatroniDecision(Up(), Cluster() with { IsStandby = true, TargetMajor = major, Program = new(version) }).Findings()
        );

    [Fact]
    public void Patroni_NewerGuest_MattersOnlyInAnUpgrade()
    {
        PatroniFacts facts = Cluster() with { Unmanaged = ["1.0"], BackupObstacle = "a link", Ports = [], StoreError = "down." };
        Expect("NotRunByPatroni PatroniScopeChanges", new PatroniDecision(Back(), facts).Findings());
        Expect(
            "NotRunByPatroni PatroniScopeChanges DataNotReplaceable ReleaseLacksRestPort GuestCannotReadStore",
            new PatroniDecision(Up(), facts).Findings()
        );
    }

    [Fact]
    public void Consumer_Slot_ContinuesOnlyIfNothingIsSkipped()
    {
        ConsumerSlot slot = new("feed", "wal2json", 5, Confirmed: 100) { IsActive = true };
        ConsumerFacts feed = new(slot, SourcePosition: 100, TargetPosition: 1L << 40);
        (ConsumerFacts Facts, string Ids, string IfAccepted)[] cases =
        [
            (feed, "SlotContinues", "SlotContinues"),
            (feed with { IsOnStandby = true }, "SlotNotCarried", "SlotNotCarried"),
            (feed with { Slot = slot with { IsTemporary = true } }, "SlotNotCarried", "SlotNotCarried"),
            (feed with { Slot = slot with { IsTwoPhase = true } }, "SlotNotCarried", "SlotNotCarried"),
            (feed with { IsBlocked = true }, "SlotBlocked", "SlotBlocked"),
            (feed with { SourcePosition = 99 }, "SlotAhead", "SlotAhead"),
            (feed with { IsManagedByPatroni = true }, "SlotDroppedByPatroni", "SlotDroppedByPatroni"),
            (feed with { TargetPosition = 100 + (1 << 30) }, "SlotNeedsReset", "SlotRenamed"),
            (feed with { Slot = slot with { IsActive = false } }, "SlotIdle", "SlotContinues"),
            (feed with { Slot = slot with { Plugin = "pgoutput" } }, "SlotRepeats", "SlotContinues"),
            (feed with { Unstreamed = "t", PluginError = "no file" }, "SlotMissesTables SlotPluginFails", "SlotPluginFails"),
        ];
        Assert.All(cases, row => Expect(row.Ids, ConsumerDecision.Findings(Up(), row.Facts)));
        Assert.All(cases, row => Expect(row.IfAccepted, ConsumerDecision.Findings(Up("feed", "feed_reset"), row.Facts)));
        Says("A rollback is refused until", ConsumerDecision.Findings(Up(), feed));
        Assert.Equal(63, ConsumerDecision.NameOnTarget(new(slot with { Name = new('a', 63) }, 0, 0)).Length);
    }

    [Theory]
    [InlineData("pgoutput", true, "", "SlotSeesRehearsal")]
    [InlineData("pgoutput", true, "feed", "")]
    [InlineData("pgoutput", false, "", "")]
    [InlineData("wal2json", true, "", "")]
    public void Consumer_Rehearsal_SparesSubscriptions(string plugin, bool publishesAll, string accepted, string ids) =>
        Expect(ids, ConsumerDecision.Rehearsal(Up(accepted), new("feed", plugin, 5, 0), publishesAll));

    [Theory]
    [InlineData(false, null, null, null, "ReverseReplicationEnded", false)]
    [InlineData(true, "a role changed", null, null, "ReverseReplicationEnded", false)]
    [InlineData(true, null, "shop", null, "ManyLargeObjects", false)]
    [InlineData(true, null, null, "Rejected", "FollowerRejectsChange", false)]
    [InlineData(true, null, null, "Suspected", "FollowerStalls", true)]
    [InlineData(true, null, null, null, null, true)]
    public void Rollback_Follower_MustCatchUp(bool began, string? ended, string? overfull, string? stall, string? id, bool usable)
    {
        FollowState state = new("id", [], new([], [])) { IsSubscribed = began, Ended = ended };
        ApplyFailure? failure = stall is null ? null : new(Enum.Parse<StallKind>(stall), "waits");
        Finding? tooMuch = overfull is null ? null : MethodDecision.Overfull(overfull, 20 << 20, 0, 16);
        (bool isUsable, Finding? warning) = MethodDecision.Rollback("1.0", state, tooMuch, failure);
        Assert.Equal((usable, id), (isUsable, warning?.Id));
    }

    [Fact]
    public void Method_Obstacle_IsExplained()
    {
        Expect("", MethodDecision.Upgrade("physical", null));
        Expect("PhysicalCopyImpossible", MethodDecision.Upgrade("physical", "PGDATA is a link"));
        Expect("CopyIsLogical", MethodDecision.Upgrade("auto", "PGDATA is a link"));
        var roomy = new FollowerSpace(400 << 20, 480 << 20);
        Expect("ReverseReplicationUnsafe", MethodDecision.WayBack("1.0", null, "a bug", roomy));
        Says("because it is off", MethodDecision.WayBack("1.0", "it is off", "a bug", roomy));
        Says("1.0 will follow", MethodDecision.WayBack("1.0", null, null, roomy));
        Expect("NoQuickRollback", MethodDecision.WayBack("1.0", null, null, roomy with { Free = 80 << 20 }));
    }

    [Theory]
    [InlineData(10, 6, null)]
    [InlineData(10, 7, "ManyLargeObjects")]
    [InlineData(0, 17, "LargeRefreshedViews")]
    public void Overfull_LargeObjectsAndViews_ShareTheLimit(long objects, long views, string? id) =>
        Assert.Equal(id, MethodDecision.Overfull("shop", objects << 20, views << 20, 16)?.Id);

    [Fact]
    public void QuickRollbackObstacle_PlanOfTheCheck_DecidesReadiness()
    {
        Finding stalls = MethodDecision.FollowerStalls.Of("1.0", "waits");
        Assert.Null(MethodDecision.QuickRollbackObstacle(new(CopyMethod.Followed, [stalls])));
        Assert.Contains(
            "would be refused: prepared transaction",
            MethodDecision.QuickRollbackObstacle(new(CopyMethod.Followed, [ServerDecision.PreparedTransaction.Of("x")]))
        );
        Assert.Contains(
            "large objects written in database shop",
            MethodDecision.QuickRollbackObstacle(new(CopyMethod.Logical, [MethodDecision.ManyLargeObjects.Of("shop")]))
        );
    }

    [Theory]
    [InlineData(100, 400, null)]
    [InlineData(151, 400, "it retained 151 MB")]
    [InlineData(0, 90, "the active version's disk had only 90 MB")]
    public void FollowerLimits_WalOrDisk_EndReplication(long retained, long free, string? reason) =>
        Assert.Equal(
            reason,
            FollowerLimits.Decide(retained << 20, 150 << 20, new(free << 20, 480 << 20))?[..(reason?.Length ?? 0)]
        );

    private static JsonNode Json(string text) => JsonNode.Parse(text.Replace('\'', '"'))!;

    private static PatroniFacts Cluster() =>
        new(
            Json($$"""{'ignore_slots': [{'plugin': 'pgoutput'}, {'name': '{{ReverseReplication.FollowerSlot}}'}]}""").AsObject(),
            Json("{'restapi': {'listen': '0.0.0.0:8008'}}").AsObject(),
            18
        )
        {
            Ports = ["tcp/8008"],
            ReleaseSettings = ["WORK_MEM"],
        };
}
