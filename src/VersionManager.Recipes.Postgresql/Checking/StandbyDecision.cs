using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Postgresql.Instance;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Checking;

internal enum ServerRole
{
    Primary,
    Streaming,
    Disconnected,
}

/// <summary>A node where at least one version is a standby. The obstacle keeps a base backup from replacing its data.</summary>
internal sealed record RoleFacts(ServerRole Source, ServerRole Target, int Members, bool HasPatroni, string? Obstacle);

/// <summary>Judges physical replication: the roles on this node, and the source's replicas.</summary>
internal static class StandbyDecision
{
    public static readonly Rule TargetIsStandby = Rule.Fact(
        PlanTopic.Copy,
        "Version {version} is a standby here, so its settings are compared only during the switch."
    );
    public static readonly Rule RolesDiffer = Rule.Refusal(
        "the {one} is a standby, and the {other} a primary",
        "({action} until both versions have their primary on the same node)"
    );
    public static readonly Rule SourceIsLoneStandby = Rule.Refusal(
        "the source is a standby",
        "(make its primary a member of a clustered application)"
    );
    public static readonly Rule NotReplicating = Rule.Refusal(
        "the standby of version {version} does not stream from its primary"
    );
    public static readonly Rule TargetNotStreaming = Rule.Refusal(NotReplicating.Text, "({action})");
    public static readonly Rule DataNotReplaceable = Rule.Refusal("{obstacle}, so the recipe cannot replace the data directory");
    public static readonly Rule PhysicalSlotLost = Rule.Refusal("replication slot {name} would lose its position", "(drop it)");
    public static readonly Rule ForeignReplica = Rule.Refusal(
        "replica {name} at {address} cannot follow the target",
        "(stop it, or make its host a member of a clustered application)"
    );
    public static readonly Rule SynchronousWildcard = Rule.Refusal(
        "synchronous_standby_names has *, so the recipe's own connections would count as standbys",
        "(name each one)"
    );
    public static readonly Rule ApplyDelay = Rule.Refusal(
        "recovery_min_apply_delay would keep this standby from having the final copy",
        "(reset it for the switch)"
    );

    /// <summary>Empty if this node switches as a standby.</summary>
    public static Finding[] Roles(SwitchRequest request, RoleFacts facts)
    {
        string Action(string withPatroni, string otherwise) =>
            facts.HasPatroni
                ? $"in the guest of version {request.To}, where patronictl needs {Patroni.ConfigurationFile}, {withPatroni}"
                : otherwise;
        return facts switch
        {
            { Source: ServerRole.Primary } when request.IsForward =>
            [
                TargetIsStandby.Of(request.To),
                Finding.Note($"Promotes version {request.To}, checks it, and replaces its data"),
            ],
            { Source: ServerRole.Primary } => [RolesDiffer.Of("target", "source", Action("switch over", "fail over"))],
            { Members: < 2 } => [SourceIsLoneStandby.Of()],
            { Source: ServerRole.Disconnected } => [NotReplicating.Of(request.From)],
            _ when request.IsForward => DataNotReplaceable.When(facts.Obstacle is not null, facts.Obstacle),
            { Target: ServerRole.Primary } => [RolesDiffer.Of("source", "target", Action("switch over", "fail over"))],
            { Target: ServerRole.Disconnected } => [TargetNotStreaming.Of(request.To, Action("reinitialize it", "rebuild it"))],
            _ => [],
        };
    }

    /// <summary>Replicas at the members' addresses switch with the source.</summary>
    public static Finding[] Replicas(ReplicaFacts facts, string[] members)
    {
        List<Replica> following = facts.Replicas.FindAll(replica =>
            replica.Replays && members.Length > 1 && members.Contains(replica.Address)
        );
        // Since 4.0, Patroni keeps a slot for each member on every standby.
        bool isManaged = facts is { IsStandby: true, HasPatroni: true };
        return
        [
            .. from slot in facts.Slots
            where !isManaged && !following.Exists(replica => replica.Pid == slot.Pid)
            select PhysicalSlotLost.Of(slot.Name),
            .. facts.Replicas.Except(following).Select(replica => ForeignReplica.Of(replica.Name, replica.Address)),
            .. SynchronousWildcard.When(!isManaged && facts.SynchronousNames.Contains('*')),
            .. ApplyDelay.When(facts.IsStandby && facts.ApplyDelay != "0"),
        ];
    }
}
