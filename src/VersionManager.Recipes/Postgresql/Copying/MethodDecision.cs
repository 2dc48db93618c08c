using VersionManager.Recipes.Rules;

namespace VersionManager.Recipes.Postgresql.Copying;

/// <summary>Says why an upgrade or a rollback cannot use the faster method.</summary>
internal static class MethodDecision
{
    public static readonly Rule PhysicalCopyImpossible = Rule.Refusal("POSTGRES_COPY_METHOD is physical, but {obstacle}.");
    public static readonly Rule SlowerCopy = Rule.Warning(
        "The copy is a dump and restore, which is slower than pg_upgrade, because {obstacle}."
    );
    public static readonly Rule ReverseReplicationUnsafe = Rule.Warning("A rollback will copy everything, because {bug}.");
    public static readonly Rule ReverseReplicationEnded = Rule.Warning(
        "The rollback copies everything. Reverse replication has ended, because {reason}."
    );
    public static readonly Rule ManyLargeObjects = Rule.Warning(
        "The rollback copies everything, because the large objects written in database {name} exceed POSTGRES_PAUSE_COPY_MB."
    );
    public static readonly Rule FollowerRejectsChange = Rule.Warning(
        "The rollback copies everything, because version {version} {reason}."
    );
    public static readonly Rule FollowerStalls = Rule.Warning("The rollback waits for version {version}, which {reason}.");

    public static Finding[] Upgrade(string method, string? obstacle) =>
        (method == "physical" ? PhysicalCopyImpossible : SlowerCopy).When(obstacle is not null, obstacle);

    public static Finding WayBack(string older, string? obstacle, string? bug) =>
        obstacle is not null ? Finding.Fact(PlanTopic.Rollback, $"a rollback will copy everything, because {obstacle}")
        : bug is not null ? ReverseReplicationUnsafe.Of(bug)
        : Finding.Fact(PlanTopic.Rollback, $"version {older} will follow by reverse replication, so a rollback is quick");

    /// <summary>Whether a rollback can use the follower. An overfull database has too many changed large objects.</summary>
    public static (bool IsUsable, Finding? Warning) Rollback(
        string older,
        FollowState state,
        string? overfull,
        ApplyFailure? failure
    ) =>
        state is not { Ended: null, IsSubscribed: true }
            ? (false, ReverseReplicationEnded.Of(state.Ended ?? "it has not started"))
        : overfull is not null ? (false, ManyLargeObjects.Of(overfull))
        : failure is { Kind: >= StallKind.Rejected } ? (false, FollowerRejectsChange.Of(older, failure.Reason))
        : (true, failure is null ? null : FollowerStalls.Of(older, failure.Reason));
}
