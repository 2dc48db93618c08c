using VersionManager.Contracts.Rollouts;
using static VersionManager.Fleet.Deployments.DeploymentAction;

namespace VersionManager.Fleet.Deployments;

/// <summary>The I/O of a deployment.</summary>
internal interface IDeploymentActions
{
    Task<ObservedState> ObserveAsync();

    /// <summary>Fails unless this run has the lock, and no other has changed the nodes.</summary>
    Task RequireLockAsync();

    /// <summary>Carries out a step, and returns its rollout if it has one.</summary>
    Task<AppRollout?> ApplyAsync(DeploymentStep step);

    /// <summary>Returns a node to its checkpoint, and optionally restarts the version with those settings.</summary>
    Task RestoreAsync(NodeChanges node, bool restarts);
}

/// <summary>Applies a plan, undoes the uncommitted changes if a step fails, and verifies the result.</summary>
internal sealed class DeploymentRunner(DesiredState file, IDeploymentActions actions, IWorkOutput output)
{
    private readonly Dictionary<string, NodeChanges> _uncommitted = [];

    /// <summary>Returns the plan's first rollout, or the one that did not complete; null if it has none.</summary>
    /// <exception cref="NodeException">A step failed, or the nodes do not match the file afterwards.</exception>
    public async Task<AppRollout?> RunAsync(IReadOnlyList<DeploymentStep> steps)
    {
        AppRollout? first = null;
        foreach (DeploymentStep step in steps)
        {
            AppRollout? rollout = await ApplyAsync(Without(LeftBehind(first), step)).ConfigureAwait(false);
            if (rollout is { State: RolloutState.RolledBack })
                await RestoreAsync(restarts: false).ConfigureAwait(false);
            if (rollout is { State: not RolloutState.Completed })
                return rollout;
            if (rollout is not null || step.Action == Commit)
                _uncommitted.Clear();
            first ??= rollout;
        }
        ObservedState observed = await actions.ObserveAsync().ConfigureAwait(false);
        Verify(observed, first);
        IEnumerable<string?> uncopied =
            from node in steps.Where(step => step.Action == RollOut).SelectMany(step => step.Nodes)
            join now in observed.Nodes on node.Node.Name equals now.Name
            select new FolderChanges(file).FindUncopied(node.Node, now);
        if (uncopied.OfType<string>().FirstOrDefault() is { } loss)
            throw new NodeException(NodeErrorKind.RolloutFailed, file.Release.Application, loss);
        return first;
    }

    // The rollout has warned of the nodes that its failure budget allowed it to leave behind.
    private static HashSet<string> LeftBehind(AppRollout? rollout) =>
        [.. (rollout?.Nodes ?? []).Where(node => node.Active != rollout!.Version).Select(node => node.Node)];

    private static DeploymentStep Without(HashSet<string> names, DeploymentStep step) =>
        step with
        {
            Nodes = [.. step.Nodes.Where(node => !names.Contains(node.Node.Name))],
            Sources = [.. step.Sources.Where(node => !names.Contains(node.Node.Name))],
        };

    private async Task<AppRollout?> ApplyAsync(DeploymentStep step)
    {
        await actions.RequireLockAsync().ConfigureAwait(false);
        foreach (NodeChanges node in step.Action is Checkpoint or Configure ? step.Nodes : [])
            _uncommitted[node.Node.Name] = node;
        try
        {
            return await actions.ApplyAsync(step).ConfigureAwait(false);
        }
        // An interrupted rollout may still complete, and a new host has nothing to return to.
        catch (Exception error) when (error is NodeException or ProblemException && step.Action is Configure or Restart)
        {
            await RestoreAsync(restarts: true).ConfigureAwait(false);
            throw;
        }
    }

    private async Task RestoreAsync(bool restarts)
    {
        foreach (NodeChanges node in _uncommitted.Values.Reverse())
        {
            try
            {
                await actions.RequireLockAsync().ConfigureAwait(false);
                await actions.RestoreAsync(node, restarts).ConfigureAwait(false);
            }
            catch (Exception error) when (error is NodeException or ProblemException)
            {
                output.WriteWarning($"{node} may keep the new settings. Correct the file, and run it again. {error.Message}");
            }
        }
    }

    private void Verify(ObservedState observed, AppRollout? rollout)
    {
        HashSet<string> excused = LeftBehind(rollout);
        // Without digests, a replaced secret looks like the old one.
        DesiredState wanted = observed.Nodes.Any(node => node.Deployment is null) ? file with { ReplacedSecrets = [] } : file;
        DeploymentStep[] left =
        [
            .. DeploymentPlanner
                .Plan(wanted, observed)
                .Steps.Where(step =>
                    step.Action is Configure or Restart or Start or RollOut or GrantFolders or ForbidWorker or AllowWorker
                )
                .Select(step => step with { Nodes = [.. step.Nodes.Where(node => Differs(step, node.Node))] })
                .Where(step => step.Nodes.Count > 0),
        ];
        string again = $"Roll out {file.Name}.";
        if (left.Length > 0)
            throw new NodeException(
                NodeErrorKind.RolloutInterrupted,
                file.Release.Application,
                "The nodes do not match the file after the deployment. Get-AppEvent shows what else has changed them. "
                    + $"Another run would do this: {string.Join(" ", DeploymentText.Lines(file, left, [again]))}"
            );

        bool Differs(DeploymentStep step, NodeState node) =>
            !excused.Contains(node.Name) && (step.Action != RollOut || node.Snapshot.Active != file.Release.Version);
    }
}
