using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet;

/// <summary>The latest rollout of an application.</summary>
/// <param name="Application">The application's name.</param>
/// <param name="Version">The version that is rolled out.</param>
/// <param name="State">Whether it advances, waits or has ended.</param>
/// <param name="Step">The current or last step, from 1.</param>
/// <param name="Message">What it does or waits for, or why it was rolled back.</param>
/// <param name="Operator">Who changed it last, as user@host.</param>
/// <param name="Updated">When it last changed.</param>
/// <param name="Id">The rollout's id; null if the version was already active and needed none.</param>
/// <param name="LockHolder">Who advances it; null if nobody does.</param>
/// <param name="Steps">The plan.</param>
/// <param name="Nodes">The members.</param>
public sealed record AppRollout(
    string Application,
    Version Version,
    RolloutState State,
    int Step,
    string? Message,
    string? Operator,
    DateTimeOffset Updated,
    string? Id,
    string? LockHolder,
    IReadOnlyList<string> Steps,
    IReadOnlyList<AppRolloutNode> Nodes
)
{
    /// <summary>The number of steps.</summary>
    public int StepCount => Steps.Count;

    /// <summary>The gateway requests that were still in flight when this command stopped versions; null if the command only
    /// read the rollout.</summary>
    public int? CutRequests { get; init; }

    /// <summary>The WebSockets, event streams and connections of direct clients that it closed; null likewise.</summary>
    public int? CutConnections { get; init; }
}

/// <summary>A node in a rollout.</summary>
/// <param name="Node">The name that it had when the rollout started.</param>
/// <param name="Stage">How far the rollout lets it go.</param>
/// <param name="Reached">The stage that is in effect there; null if unknown.</param>
/// <param name="Active">The version that gets its clients, except those of a canary rule.</param>
/// <param name="Reason">Why it failed, or what it waits for.</param>
public sealed record AppRolloutNode(string Node, MemberStage Stage, MemberStage? Reached, Version? Active, string? Reason)
{
    /// <summary>Whether the node says why the version does not serve there.</summary>
    internal bool IsUnserved => Reached == MemberStage.Waiting && Reason is not null;

    /// <inheritdoc/>
    public override string ToString() => Node;
}
