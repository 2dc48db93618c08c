namespace VersionManager.Fleet.Rollouts;

/// <summary>The members of a rollout, as one shell reaches them.</summary>
/// <param name="Application">The application's name.</param>
/// <param name="Nodes">The members, in the record's order.</param>
/// <param name="HasCoordinator">Whether etcd stores the lock and the record, so that any one node speaks for all.</param>
/// <param name="Author">The operator.</param>
/// <param name="Clock">The clock.</param>
internal sealed record RolloutFleet(
    string Application,
    IReadOnlyList<IRolloutNode> Nodes,
    bool HasCoordinator,
    RolloutAuthor Author,
    TimeProvider Clock
)
{
    /// <summary>The token of the deployment that holds the lock; null outside a deployment.</summary>
    public string? DeploymentToken { get; init; }

    /// <summary>Whether enough members agree, given a vote for each. The first member breaks a tie.</summary>
    public bool IsQuorum(IEnumerable<bool> votes) =>
        HasCoordinator ? votes.Contains(true) : (2 * votes.Count(vote => vote)) + (votes.First() ? 1 : 0) > Nodes.Count;

    /// <summary>The error for a rollout that cannot go on now, but can be resumed.</summary>
    public NodeException Interrupted(string message) => new(NodeErrorKind.RolloutInterrupted, Application, message);
}
