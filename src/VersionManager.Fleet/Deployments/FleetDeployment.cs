using VersionManager.Contracts.Control;
using VersionManager.Fleet.Publishing;
using VersionManager.Fleet.Releases;
using VersionManager.Fleet.Rollouts;

namespace VersionManager.Fleet.Deployments;

/// <summary>A plan that has passed the preflight checks.</summary>
/// <param name="Observed">What it is based on.</param>
/// <param name="Plan">The plan.</param>
/// <param name="Upgrade">Its rollout, which may have nothing to do; null if all nodes only start the version.</param>
internal sealed record PreparedDeployment(ObservedState Observed, DeploymentPlan Plan, PreparedUpgrade? Upgrade)
{
    public IEnumerable<string> Warnings => Plan.Warnings.Concat(Upgrade?.Warnings ?? []);

    public string Heading(DesiredState file) =>
        Plan.NodesOf(DeploymentAction.RollOut) is [] ? $"Apply {file.File} to {file.Name}" : Upgrade!.Heading;

    public IEnumerable<string> Lines(DesiredState file) => DeploymentText.Lines(file, Plan.Steps, RolloutLines).Concat(Warnings);

    private IEnumerable<string> RolloutLines =>
        Upgrade?.Target.Record is { } record && !record.IsFinished() ? PlanText.Lines(record) : ["Stop the older versions."];
}

/// <summary>Observes the nodes of a deployment file, and plans. It changes nothing.</summary>
internal sealed class FleetDeployment(
    DesiredState file,
    ReleaseFolder release,
    RolloutAuthor author,
    IReadOnlyList<NodeReference> nodes
) : IDisposable
{
    public DesiredState File => file;

    public ReleaseFolder Release => release;

    public RolloutAuthor Author => author;

    public IReadOnlyList<NodeReference> Nodes => nodes;

    public DeploymentReader Reader { get; } = new(file, nodes);

    public UpgradePreflight Preflight(FleetWork work) => new(release, file.Options, author, work);

    /// <exception cref="NodeException">The deployment cannot start. The message lists every problem.</exception>
    public async Task<PreparedDeployment> PrepareAsync(FleetWork work)
    {
        UpgradePreflight preflight = Preflight(work);
        ObservedState observed = await Reader
            .ReadAsync(await preflight.InspectAsync(nodes).ConfigureAwait(false), work)
            .ConfigureAwait(false);
        if (await IsRestartingAsync(observed, work).ConfigureAwait(false))
        {
            work.Output.WriteHost("Waiting for a restart that an earlier run began.");
            await NodeWait
                .UntilAsync(
                    async () => await IsRestartingAsync(observed, work).ConfigureAwait(false) ? null : observed,
                    work.Cancellation
                )
                .ConfigureAwait(false);
            return await PrepareAsync(work).ConfigureAwait(false);
        }
        DeploymentPlan plan = DeploymentPlanner.Plan(file, observed);
        preflight.Problems.AddRange(plan.Problems);
        IEnumerable<NodeState> reachable = observed.Nodes.Where(node => node.Snapshot.Active is not null);
        await StorageWarning
            .WriteAsync(work, ReferencesOf(reachable.Except(plan.NodesOf(DeploymentAction.RollOut))), file.Release.Application)
            .ConfigureAwait(false);
        if (plan.Fleet.Nodes.Count > 0)
            return new(observed, plan, await preflight.CheckAsync(plan.Fleet, nodes).ConfigureAwait(false));
        preflight.Require([]);
        return new(observed, plan, null);
    }

    public void Dispose() => Reader.Dispose();

    public NodeReference[] ReferencesOf(IEnumerable<NodeState> some) =>
        [.. nodes.IntersectBy(some.Select(node => node.Name), node => node.Name)];

    // Its gates may yet restore the node's settings.
    private async Task<bool> IsRestartingAsync(ObservedState observed, FleetWork work)
    {
        var survey = await work.AskAsync(
                ReferencesOf(observed.Nodes.Where(node => node.Deployment is { HasCheckpoint: true })),
                (node, timeout) => node.Client.GetHandoversAsync(timeout)
            )
            .ConfigureAwait(false);
        return survey
            .Responses.SelectMany(response => response.Value)
            .Any(handover =>
                handover.Application == file.Release.Application
                && handover is { State: HandoverStatus.Running or HandoverStatus.Reverting, Attempt: 1 }
            );
    }
}
