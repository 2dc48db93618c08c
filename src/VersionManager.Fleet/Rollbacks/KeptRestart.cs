using System.Collections.Concurrent;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Health;
using VersionManager.Fleet.Cutovers;
using VersionManager.Fleet.Handovers;
using VersionManager.Fleet.Stopping;
using VersionManager.Fleet.Upgrades;

namespace VersionManager.Fleet.Rollbacks;

/// <summary>Starts or restarts the versions that a rollback returns to. They get no clients while the newer one serves.</summary>
internal sealed class KeptRestart(RollbackPlan plan, CutoverOptions options, FleetWork work)
{
    private const int StandbyDrainSeconds = 10;

    /// <summary>Starts them, and plans the rest of the rollback once all are healthy.</summary>
    /// <remarks>It stops them again before it throws, because -ErrorAction Stop ends the command at the first error.</remarks>
    public async Task<RollbackPlan?> RunAsync(IReadOnlyList<NodeReference> nodes, bool allowMixed)
    {
        try
        {
            // All start before any is waited for, because a cluster's members become healthy only together.
            await OnEachAsync(StartAsync).ConfigureAwait(false);
            await OnEachAsync((node, step) => WaitAsync(node, step.To!)).ConfigureAwait(false);
            NodeReference[] taking =
            [
                .. nodes.ExceptBy(plan.Absent.Select(node => node.Name).Concat(plan.NotReached), node => node.Name),
            ];
            RollbackPlan? next = await work.RequireAsync(step =>
                    new RollbackPlanner(options, step) { HasLock = true }.PlanUndoAsync(
                        plan.Application,
                        taking,
                        [plan.From],
                        allowMixed
                    )
                )
                .ConfigureAwait(false);
            return next is { Restarts: [var exited, ..] }
                ? throw Failed(exited.Node.Name, exited.To!, "It exited again, or its settings changed.")
                : next;
        }
        catch (Exception error) when (error is NodeException or ProblemException)
        {
            await RevertAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Stops those that did not run before, unless one has taken over from a failing version.</summary>
    public Task RevertAsync() =>
        OnEachAsync(
            (node, step) =>
                step.Start is TargetStart.Kept or TargetStart.Fetch ? StopAsync(node, step.To!, 0) : Task.CompletedTask,
            error => work.Output.WriteWarning($"{error.Message} The kept version may still run there.")
        );

    private async Task StopAsync(VmNode node, Version version, int drainSeconds)
    {
        var request = new StopVersionRequest(drainSeconds, Obsolete: false, RemoveState: false, Force: false);
        if (await FindAsync(node, version).ConfigureAwait(false) is { IsDefault: true })
            work.Output.WriteWarning($"{node.Name}: {version} has the clients, because {plan.From} does not serve them.");
        else
            await new VersionStop(plan.Application, version, request, options.Signer, work.Output)
                .RunAsync(node, work.Cancellation)
                .ConfigureAwait(false);
    }

    private async Task StartAsync(VmNode node, RollbackPlan.Step step)
    {
        Version version = step.To!;
        if (step.Start == TargetStart.Restart)
            await StopAsync(node, version, StandbyDrainSeconds).ConfigureAwait(false);
        try
        {
            Task starting = step.Start switch
            {
                TargetStart.Fetch => node.Client.SyncVersionAsync(new(plan.Application, version, step.Source), work.Cancellation),
                TargetStart.Handover => HandOverAsync(node, version),
                _ => node.Client.NewGuestAsync(new(plan.Application, version, null), work.Cancellation),
            };
            await starting.ConfigureAwait(false);
        }
        catch (ProblemException error) when (error.Code is ProblemCode.UpgradeInProgress or ProblemCode.VersionAlreadyRunning)
        {
            work.Output.WriteVerbose(error.Message);
        }
    }

    private async Task HandOverAsync(VmNode node, Version version)
    {
        var request = new HandoverRequest(HandoverKind.Restart, version)
        {
            ObserveSeconds = 0,
            Accept = work.Consent.NamesOrNull,
        };
        PlannedHandover planned = await PlannedHandover
            .OfAsync(node, plan.Application, request, work.Cancellation)
            .ConfigureAwait(false);
        await new HandoverDriver(work).RunAsync(planned).ConfigureAwait(false);
    }

    // The node enforces the release's startup timeout. The end of the upgrade would also wait for a newer version that is down.
    private Task<AppVersionInfo> WaitAsync(VmNode node, Version version)
    {
        work.Output.Progress(node.Name, $"Waiting for {version} to become healthy");
        var retry = new RestartRetry(node);
        return NodeWait.UntilAsync(() => retry.AskAsync(LookAsync, work.Cancellation), work.Cancellation);

        async Task<AppVersionInfo?> LookAsync()
        {
            AppVersionInfo? found = await FindAsync(node, version).ConfigureAwait(false);
            if (found is { State: AppVersionState.Running, Health: not HealthState.Unhealthy })
                return found;
            if (found is not { State: AppVersionState.Upgrading })
                throw Failed(node.Name, version, found?.Reason);
            IEnumerable<AppUpgrade> upgrades = await UpgradeFollower
                .ListAsync(node, plan.Application, version, work.Cancellation)
                .ConfigureAwait(false);
            return upgrades.FirstOrDefault(upgrade => upgrade.State == UpgradeState.Waiting) is { } failed
                ? throw Failed(node.Name, version, failed.Reason)
                : null;
        }
    }

    private Task<AppVersionInfo?> FindAsync(VmNode node, Version version) =>
        node.Client.FindVersionAsync(plan.Application, version, work.Cancellation);

    private NodeException Failed(string node, Version version, string? reason) =>
        NodeErrorKind.UpgradeFailed.At(
            node,
            $"{plan.Application} {version} did not start, so {plan.From} was not rolled back. {reason}"
        );

    private async Task OnEachAsync(Func<VmNode, RollbackPlan.Step, Task> action)
    {
        ConcurrentQueue<Exception> errors = [];
        await OnEachAsync(action, errors.Enqueue).ConfigureAwait(false);
        if (errors.TryPeek(out Exception? first))
            throw first;
    }

    private Task OnEachAsync(Func<VmNode, RollbackPlan.Step, Task> action, Action<Exception> failed) =>
        work.ForEachAsync(
            plan.Restarts,
            async step =>
                await action(await step.Node.ConnectAsync(work.Cancellation).ConfigureAwait(false), step).ConfigureAwait(false),
            (_, error) => failed(error)
        );
}
