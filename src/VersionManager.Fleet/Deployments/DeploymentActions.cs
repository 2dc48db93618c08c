using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;
using VersionManager.Fleet.Publishing;
using VersionManager.Fleet.Rollouts;
using static VersionManager.Fleet.Deployments.DeploymentAction;

namespace VersionManager.Fleet.Deployments;

/// <summary>Carries out a deployment's steps on nodes that have their daemons.</summary>
internal sealed class DeploymentActions(
    FleetDeployment deployment,
    PreparedDeployment prepared,
    DriverSettings settings,
    FleetWork work
) : IDeploymentActions
{
    private readonly string _application = deployment.File.Release.Application;
    private readonly ProcessActions _processes = new(deployment, settings.Gates, work);
    private readonly HashSet<string> _written = [];
    private ObservedState _observed = prepared.Observed;
    private bool _isOvertaken;

    /// <summary>Applies the plan. A completed result lists every node, also if there was no rollout.</summary>
    public async Task<AppRollout> RunAsync()
    {
        IReadOnlyList<DeploymentStep> steps = prepared.Plan.Steps;
        AppRollout? rollout = await new DeploymentRunner(deployment.File, this, work.Output)
            .RunAsync(steps)
            .ConfigureAwait(false);
        if (rollout is { State: not RolloutState.Completed })
            return rollout;
        // The next deployment's warning would come too late for what the new version has begun to write.
        if (rollout is not null)
            await StorageWarning
                .WriteAsync(work, deployment.ReferencesOf(prepared.Plan.NodesOf(RollOut)), _application)
                .ConfigureAwait(false);
        FleetSnapshot fleet = _observed.FleetOf(_observed.Nodes.Select(node => node.Snapshot));
        AppRollout now = RolloutView.Unchanged(deployment.File.Release, fleet);
        return (rollout ?? now) with
        {
            Nodes = (rollout?.Nodes ?? []).UnionBy(now.Nodes, node => node.Node).ToArray(),
            LockHolder = null,
            CutRequests = (rollout?.CutRequests ?? 0) + _processes.CutRequests,
        };
    }

    public async Task<ObservedState> ObserveAsync() => _observed = await deployment.ObserveAsync(work).ConfigureAwait(false);

    // The lease lapses when this machine sleeps, or loses its network for ten seconds.
    public async Task RequireLockAsync()
    {
        if (!_isOvertaken && !deployment.HasLock)
        {
            await deployment.LockAsync(await ObserveAsync().ConfigureAwait(false), new(), work).ConfigureAwait(false);
            _isOvertaken =
                !deployment.HasLock
                || (await ObserveAsync().ConfigureAwait(false)).WasChangedSince(
                    prepared.Observed,
                    deployment.File.Nonce,
                    _written
                );
        }
        if (_isOvertaken)
            throw new NodeException(
                NodeErrorKind.RolloutInterrupted,
                _application,
                $"The deployment of {deployment.File.Name} lost its lock, and another may have changed the nodes. Run it again."
            );
    }

    public async Task<AppRollout?> ApplyAsync(DeploymentStep step)
    {
        if (step.Action is RollOut or CleanUp)
        {
            PreparedUpgrade upgrade =
                step.Action == RollOut
                    ? prepared.Upgrade!
                    : await deployment.Preflight(work).RunAsync(deployment.Nodes).ConfigureAwait(false);
            return upgrade.Target.Record.IsFinished()
                ? null
                : await upgrade.Target.DriveAsync(work, settings, upgrade.DriveAsync).ConfigureAwait(false);
        }
        if (step.Action is Checkpoint or CopyOlderSettings or Forget)
            _written.UnionWith(step.Nodes.Select(node => node.Node.Name));
        Exception? failure = null;
        await work.ForEachAsync(
                step.Nodes.Where(node => node.Node.Snapshot.Error is null),
                node => ApplyAsync(step, node),
                (_, error) => failure ??= error
            )
            .ConfigureAwait(false);
        work.Cancellation.ThrowIfCancellationRequested();
        return failure is null ? null : throw failure;
    }

    public async Task RestoreAsync(NodeChanges node, bool restarts)
    {
        VmNode target = await ConnectAsync(node).ConfigureAwait(false);
        if (node.Node.Deployment is not null)
        {
            await target.Client.RestoreDeploymentAsync(_application, work.Cancellation).ConfigureAwait(false);
            if (restarts && await _processes.RestartAsync(target, node, withGates: false).ConfigureAwait(false))
                work.Output.WriteWarning($"{node}: restarted with the previous settings.");
        }
        else if (node.Gateway is not null)
        {
            IReadOnlyList<GatewaySettingsInfo> all = await target
                .Client.GetGatewaySettingsAsync(work.Cancellation)
                .ConfigureAwait(false);
            SetGatewayRequest now = GatewayChanges.Of(all.FirstOrDefault(gateway => gateway.Application == _application));
            if (GatewayChanges.Between(now, node.Node.Gateway) is { } change)
                await target.Client.SetGatewayAsync(_application, change, work.Cancellation).ConfigureAwait(false);
        }
    }

    private Task<VmNode> ConnectAsync(NodeChanges node) =>
        deployment.Nodes.First(given => given.Name == node.Node.Name).ConnectAsync(work.Cancellation);

    private async Task ApplyAsync(DeploymentStep step, NodeChanges node)
    {
        DeploymentAction action = step.Action;
        VmNode target = await (
            prepared.Observed.Deleted.Contains(node.Node)
                ? deployment.Reader.ConnectAsync(node.Node.Host!, work)
                : ConnectAsync(node)
        ).ConfigureAwait(false);
        if (action == Drain)
            await _processes.StopAsync(target).ConfigureAwait(false);
        Task applying = action switch
        {
            Configure => ConfigureAsync(target.Client, node),
            GrantFolders => GrantAsync(target.Client, node),
            ForbidWorker or AllowWorker => target.Client.SetWorkerAsync(_application, action == AllowWorker, work.Cancellation),
            Restart => _processes.RestartAsync(target, node, withGates: true),
            Start => _processes.StartAsync(target, node),
            RestartStandbys => _processes.RestartStandbysAsync(target),
            CopyOlderSettings => CopyOlderSettingsAsync(step.Sources, target.Client, node.Record),
            Checkpoint or Commit or Forget or Drain => target.Client.SetDeploymentAsync(
                _application,
                new(node.Record, action == Checkpoint),
                work.Cancellation
            ),
            _ => throw NodeErrorKind.DaemonNotInstalled.At(target.Name, "its daemon does not run after the installation."),
        };
        await applying.ConfigureAwait(false);
        work.Output.Done(target.Name);
    }

    private async Task ConfigureAsync(NodeClient client, NodeChanges node)
    {
        if (node.Gateway is { } gateway)
        {
            await client.SetGatewayAsync(_application, gateway, work.Cancellation).ConfigureAwait(false);
            work.Output.WriteHost($"{node}: changed the gateway: {GatewaySection.Describe(gateway)}.");
        }
        foreach (string name in node.Removed)
            await client.RemoveSettingAsync(_application, name, noRollback: false, work.Cancellation).ConfigureAwait(false);
        foreach ((string name, SetSettingRequest request) in node.Set)
            await client.SetSettingAsync(_application, name, request, work.Cancellation).ConfigureAwait(false);
    }

    private async Task GrantAsync(NodeClient client, NodeChanges node)
    {
        foreach (FolderGrant grant in node.Grants)
            await client.GrantFolderAsync(_application, grant, work.Cancellation).ConfigureAwait(false);
    }

    private async Task CopyOlderSettingsAsync(IReadOnlyList<NodeChanges> sources, NodeClient target, DeploymentRecord record)
    {
        SurveyResult<DeploymentInfo> survey = await work.AskAsync(
                deployment.ReferencesOf(sources.Select(source => source.Node)),
                (node, timeout) => node.Client.GetDeploymentAsync(_application, deployment.File.Nonce, timeout)
            )
            .ConfigureAwait(false);
        if (survey.Failures is [var failure, ..])
            throw failure.Error;
        var request = new SetDeploymentRequest(record, Checkpoint: false)
        {
            Replaced = OlderSettings.Common(survey.Responses.Select(response => response.Value)),
        };
        await target.SetDeploymentAsync(_application, request, work.Cancellation).ConfigureAwait(false);
    }
}
