using VersionManager.Contracts.Rollouts;
using VersionManager.Fleet.Rollouts;

namespace VersionManager.Fleet.Deployments;

/// <summary>A plan that has passed the preflight checks.</summary>
/// <param name="Observed">What it is based on.</param>
/// <param name="Plan">The plan.</param>
/// <param name="Upgrade">Its rollout, which may have nothing to do; null if all nodes only start the version.</param>
internal sealed record PreparedDeployment(ObservedState Observed, DeploymentPlan Plan, PreparedUpgrade? Upgrade)
{
    /// <summary>The open rollout that is rolled back first; null for none. The plan assumes that it was.</summary>
    public RolloutRecord? Abandoned { get; init; }

    public bool HasWork => Plan.Steps.Count > 0 || Abandoned is not null;

    public IEnumerable<string> Warnings => Plan.Warnings.Concat(Upgrade?.Warnings ?? []);

    public string Heading(DesiredState file) =>
        Plan.NodesOf(DeploymentAction.RollOut) is [] ? $"Apply {file.File} to {file.Name}" : Upgrade!.Heading;

    public IEnumerable<string> Lines(DesiredState file) =>
        [
            .. Abandoned is { } open
                ? [$"Roll back the open rollout of {open.Version} by {open.Operator}."]
                : Array.Empty<string>(),
            .. DeploymentText.Lines(file, Plan.Steps, RolloutLines),
            .. Warnings,
        ];

    private IEnumerable<string> RolloutLines =>
        Upgrade?.Target.Record is { } record && !record.IsFinished() ? PlanText.Lines(record) : ["Stop the older versions."];
}
