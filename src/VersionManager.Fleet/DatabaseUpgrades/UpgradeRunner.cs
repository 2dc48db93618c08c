using System.Diagnostics;
using VersionManager.Contracts.Control;
using VersionManager.Fleet.Cutovers;
using VersionManager.Fleet.Handovers;
using VersionManager.Fleet.Install;
using VersionManager.Fleet.Upgrades;

namespace VersionManager.Fleet.DatabaseUpgrades;

/// <summary>Carries out a confirmed plan. If the copy never gets the clients, it hands the server back as it was.</summary>
internal sealed class UpgradeRunner(PreparedDatabaseUpgrade prepared, FleetWork work)
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(10),
        CancelInterval = TimeSpan.FromMilliseconds(200);

    private readonly UpgradeHost[] _hosts = prepared.Hosts;
    private readonly UpgradeGoal _goal = prepared.Goal;
    private readonly string _application = prepared.Application;
    private readonly UpgradeSummary _summary = new(prepared);
    private readonly ServiceSteps _service = new(prepared, work);

    private DatabaseUpgradePlan Plan => prepared.Plan!;

    /// <summary>Returns a result for each host, or none if the hosts must be planned again.</summary>
    public async Task<object[]> RunAsync()
    {
        var clock = Stopwatch.StartNew();
        if (_hosts[0].Server is not null)
            await new UpgradeImport(prepared, work.Uninterrupted).StoreSettingsAsync().ConfigureAwait(false);
        if (prepared.Steps is [])
            work.Output.WriteHost(prepared.DescribeIdle());
        foreach (UpgradeStep step in prepared.Steps)
        {
            if (prepared.OtherOperator is null)
                await RequireLocksAsync().ConfigureAwait(false);
            try
            {
                work.Output.WriteVerbose($"{prepared.Names}: step {step}, after {clock.Elapsed.TotalSeconds:0.0} s.");
                await RunAsync(step).ConfigureAwait(false);
            }
            catch (Exception error) when (step != UpgradeStep.Abort && prepared.Plan is not null && IsDefinite(error))
            {
                if (step <= UpgradeStep.Switch)
                    await new UpgradeRunner(prepared, work.Uninterrupted).TryHandBackAsync(step).ConfigureAwait(false);
                else
                    AdviseToFinish(prepared.Wanted);
                throw;
            }
        }
        return prepared.IsPreliminary ? [] : [.. _hosts.Select(_summary.ResultOf)];
    }

    // After any other error, the node may still be working on the step, and may not be reachable to stop it.
    private bool IsDefinite(Exception error) =>
        work.Cancellation.IsCancellationRequested
        || error
            is ProblemException
                or ReleaseException
                or NodeException { IsTransient: false, Kind: not NodeErrorKind.ClientsPaused };

    private void AdviseToFinish(Version? active) =>
        work.Output.WriteWarning(
            $"{prepared.Names}: {Plan.NameOf(active)} has the clients. Run the same command again to finish."
        );

    // A lock lapses while this computer sleeps, and another command may have taken it.
    private async Task RequireLocksAsync()
    {
        if (await FindHolderAsync(work.Uninterrupted.Cancellation).ConfigureAwait(false) is { } holder)
            throw _goal.Refusal.At(prepared.Names, $"this command has stopped, because {UpgradeLocks.Explain(holder)}");
    }

    private async Task<string?> FindHolderAsync(CancellationToken cancellation)
    {
        foreach (UpgradeHost host in _hosts.OrderBy(host => host.Node.Name, StringComparer.OrdinalIgnoreCase))
        {
            if (await _goal.Locks!.TryTakeAsync(host.Node, host.Facts, cancellation).ConfigureAwait(false) is { } holder)
                return holder;
        }
        return null;
    }

    private Task RunAsync(UpgradeStep step)
    {
        work.Cancellation.ThrowIfCancellationRequested();
        if (prepared.Announce(step) is { } line)
            work.Output.WriteHost(line);
        return step switch
        {
            UpgradeStep.Abort => AbortAsync(),
            UpgradeStep.InstallDaemon => OnAllAsync(InstallAsync),
            UpgradeStep.JoinFleet => JoinFleetAsync(),
            UpgradeStep.Import => ImportAsync(),
            UpgradeStep.Trial => RunTrialAsync(),
            UpgradeStep.Start => StartAsync(),
            UpgradeStep.Form => _service.FormAsync(),
            UpgradeStep.Switch => new RestartFallback(prepared, work).SwitchAsync(SwitchAsync, () => OnAllAsync(ReadAsync)),
            UpgradeStep.Watch => WatchAsync(),
            UpgradeStep.StopOld => OnAllAsync(host =>
                CleanupOf(host)
                    .StopAsync(
                        _application,
                        Plan.FromRelease,
                        new(DrainSeconds: 0, Obsolete: false, RemoveState: false, Force: false)
                    )
            ),
            UpgradeStep.Discard => OnManagedAsync(host =>
                CleanupOf(host).DiscardAsync(_application, Plan.ToRelease, removeState: true)
            ),
            UpgradeStep.Export => ExportAsync(),
            UpgradeStep.CleanUp => OnAllAsync(CleanUpAsync),
            _ => OnAllAsync(RemoveDaemonAsync),
        };
    }

    private Task OnAllAsync(Func<UpgradeHost, Task> action) => Task.WhenAll(_hosts.Select(action));

    private Task OnManagedAsync(Func<UpgradeHost, Task> action) =>
        OnAllAsync(async host =>
        {
            if (await ReadAsync(host).ConfigureAwait(false) is { Server.IsManaged: true } present)
                await action(present).ConfigureAwait(false);
        });

    private ApplicationCleanup CleanupOf(UpgradeHost host) => new(host.Node, _goal, work);

    private async Task<UpgradeHost> ReadAsync(UpgradeHost host)
    {
        DaemonState daemon = host.State.Daemon == DaemonState.Permanent ? DaemonState.Permanent : DaemonState.Temporary;
        HostState state = await new HostReader(host.Node, work) { WaitsForCopy = true }
            .ReadIdleAsync(daemon)
            .ConfigureAwait(false);
        return host with { State = state with { Suite = host.State.Suite } };
    }

    // The other command may not have begun its switch yet. Once that is cancelled, it hands the server back itself.
    private async Task AbortAsync()
    {
        Task<string?> holder;
        do
        {
            holder = FindHolderAsync(work.Cancellation);
            do
            {
                await CancelSwitchAsync(spared: prepared.Wanted).ConfigureAwait(false);
            } while (await Task.WhenAny(holder, Task.Delay(CancelInterval)).ConfigureAwait(false) != holder);
            work.Output.Progress(_hosts[0].Node.Name, "Waiting for the upgrade to stop");
        } while (await holder.ConfigureAwait(false) is not null);
        if (prepared.IsPreliminary)
            return;
        UpgradeHost[] hosts = await Task.WhenAll(_hosts.Select(ReadAsync)).ConfigureAwait(false);
        if (hosts.FirstOrDefault(host => host.Server is { IsManaged: true } now && now.Active != prepared.Wanted) is { } moved)
            throw moved.Refuse(
                $"it was too late: {Plan.NameOf(moved.Server!.Active)} has the clients. Run the same command again to go back."
            );
    }

    private Task CancelSwitchAsync(Version? spared) =>
        OnAllAsync(async host =>
        {
            try
            {
                TrafficInfo? traffic = await host
                    .Node.Client.FindTrafficAsync(_application, work.Cancellation)
                    .ConfigureAwait(false);
                if (traffic?.Cutover is { State: CutoverState.Running } running && running.To != spared)
                    await host.Node.Client.CancelSwitchAsync(_application, work.Cancellation).ConfigureAwait(false);
            }
            catch (ProblemException error) when (error.Code == ProblemCode.CutoverInProgress)
            {
                // It is too late, as the host's next state shows.
            }
            catch (NodeException) when (prepared.OtherOperator is not null)
            {
                // The other command is removing its daemon.
            }
        });

    private async Task TryHandBackAsync(UpgradeStep failed)
    {
        try
        {
            if (failed == UpgradeStep.Switch)
                await CancelSwitchAsync(spared: null).ConfigureAwait(false);
            await (failed == UpgradeStep.InstallDaemon ? OnAllAsync(RemoveDaemonAsync) : HandBackAsync()).ConfigureAwait(false);
        }
        catch (Exception error) when (error is ProblemException or NodeException or OperationCanceledException)
        {
            work.Output.WriteWarning(
                $"{error.Message} To undo the upgrade, run the command with {Plan.OptionFor(Plan.FromRelease)}."
            );
        }
    }

    private async Task HandBackAsync()
    {
        UpgradeHost[] hosts = await Task.WhenAll(_hosts.Select(ReadAsync)).ConfigureAwait(false);
        UpgradeApplication[] managed =
        [
            .. hosts.Select(host => host.Server).OfType<UpgradeApplication>().Where(each => each.IsManaged),
        ];
        bool wasKept = _hosts[0].Server is not null && _goal.KeepRollback;
        if (
            managed is not []
            && (managed.Any(each => each.Active != Plan.FromRelease) || prepared.Wanted == Plan.FromRelease || wasKept)
        )
        {
            AdviseToFinish(managed[0].Active);
            return;
        }
        HostState[] states = [.. hosts.Select(host => host.State)];
        IEnumerable<UpgradeStep> steps = managed is []
            ? UpgradePlanner.Remove(states, ending: null)
            : UpgradePlanner.Continue(states, _application, Plan.FromRelease, keepRollback: false);
        PreparedDatabaseUpgrade undoing = prepared with { Wanted = Plan.FromRelease, Steps = [.. steps] };
        work.Output.WriteHost($"{prepared.Names}: undoing the upgrade.");
        var back = new UpgradeRunner(undoing, work);
        foreach (UpgradeStep step in undoing.Steps)
            await back.RunAsync(step).ConfigureAwait(false);
        if (managed is not [])
            work.Output.WriteHost(
                $"{prepared.Names}: the upgrade is undone. {(Plan.Service is null ? $"Version {Plan.From}" : "The old version")} serves as before, with every write."
            );
    }

    // The commands of an installation would go on running on the host, beside those that remove it.
    private TemporaryDaemon DaemonOf(UpgradeHost host) => new(host.Node, work.Uninterrupted);

    private Task InstallAsync(UpgradeHost host) =>
        host.State.Daemon is DaemonState.Absent or DaemonState.Incomplete
            ? DaemonOf(host).InstallAsync(host.Plan?.Service?.Address)
            : Task.CompletedTask;

    private async Task JoinFleetAsync()
    {
        var keys = FleetKeys.Generate();
        if (!UpgradePlanner.ShareKey([.. _hosts.Select(host => host.State)]))
            await OnAllAsync(host => DaemonOf(host).JoinAsync(keys)).ConfigureAwait(false);
        await OnAllAsync(host => DaemonOf(host).OpenPortAsync(host.Facts, host.Plan!.Service?.Address)).ConfigureAwait(false);
        await OnAllAsync(async host =>
            {
                foreach (UpgradeHost other in _hosts.Where(other => other != host))
                    await new TemporaryDaemon(host.Node, work)
                        .RequireReachableAsync(host.Facts, other.Node)
                        .ConfigureAwait(false);
            })
            .ConfigureAwait(false);
    }

    private async Task ImportAsync() =>
        _summary.Imports = await new UpgradeImport(prepared, work).RunAsync().ConfigureAwait(false);

    private async Task RunTrialAsync() => _summary.TrialPause = await _service.RunTrialAsync().ConfigureAwait(false);

    private async Task WatchAsync() => _summary.Clients = await _service.WatchClientsAsync().ConfigureAwait(false);

    private async Task StartAsync()
    {
        (Version version, CancellationToken cancellation) = (prepared.Wanted!, work.Cancellation);
        string[] members = [.. _hosts.Select(host => host.Node.IPAddress).OfType<string>()];
        // After the import, so that only the copy goes to the disk. One node's start makes the others start too.
        await OnManagedAsync(async host =>
            {
                await host
                    .Node.Client.GrantFolderAsync(_application, new(FolderKind.Disk, host.Plan!.Disk), cancellation)
                    .ConfigureAwait(false);
                if (members.Length > 1)
                    await host.Node.Client.AddMembersAsync(_application, members, cancellation).ConfigureAwait(false);
            })
            .ConfigureAwait(false);
        await OnManagedAsync(async host =>
            {
                try
                {
                    if (host.Server!.StateOf(version) != AppVersionState.Running)
                        await host
                            .Node.Client.NewGuestAsync(
                                new(_application, version, Isolation: null),
                                work.Uninterrupted.Cancellation
                            )
                            .ConfigureAwait(false);
                }
                catch (ProblemException error)
                    when (error.Code is ProblemCode.UpgradeInProgress or ProblemCode.VersionAlreadyRunning)
                {
                    // The daemon resumes an interrupted start by itself.
                }
                await new UpgradeFollower(host.Node, work.Output) { NamesPhases = false }
                    .StartedAsync(_application, version, StartTimeout, cancellation)
                    .ConfigureAwait(false);
            })
            .ConfigureAwait(false);
    }

    private async Task SwitchAsync()
    {
        if (Plan.Service is not null && !prepared.LosesWrites)
            await _service.RequireSavedAsync().ConfigureAwait(false);
        var options = new CutoverOptions(
            _goal.MaxPause,
            prepared.LosesWrites,
            SkipMigration: prepared.LosesWrites,
            Exclude: [],
            Include: []
        )
        {
            Signer = _goal.RecordSigner,
            ShowsWarning = _summary.IsNews,
        };
        NodeReference[] nodes = [.. _hosts.Select(host => new NodeReference(host.Node))];
        IReadOnlyList<PlannedCutover> planned = await work.RequireAsync(strict =>
                new SwitchPlanner(options, strict).PlanAsync(_application, nodes, [prepared.Wanted!])
            )
            .ConfigureAwait(false);
        _summary.Cutover = await new CutoverRunner(planned.Single(), work).RunAsync().ConfigureAwait(false);
        // The daemon refuses the next steps until the switch is cleaned up.
        await OnAllAsync(ReadAsync).ConfigureAwait(false);
    }

    private async Task ExportAsync()
    {
        UpgradeHost[] hosts = await Task.WhenAll(_hosts.Select(ReadAsync)).ConfigureAwait(false);
        PlannedHandover[] plans = await Task.WhenAll(
                from host in hosts
                where host.Server is { IsManaged: true }
                select host.PlanExportAsync(prepared.Wanted, work)
            )
            .ConfigureAwait(false);
        if (plans.FirstOrDefault(plan => plan.Request.Version != prepared.Wanted) is { } other)
            throw NodeErrorKind.HandoverFailed.At(other.Node.Name, $"another command has switched to {other.Request.Version}.");
        // Going back has no alternative.
        foreach (PlannedHandover plan in prepared.Wanted == Plan.FromRelease ? [] : plans)
            RestartLimit.RequireShortHandover(_goal, hosts.First(host => host.Node == plan.Node), plan.Plan, "it stays managed.");
        foreach (PlannedHandover export in await ReplicaSet.ArrangeAsync(plans).ConfigureAwait(false))
        {
            foreach (string warning in (export.Plan.Warnings ?? []).Where(_summary.IsNews))
                work.Output.WriteWarning($"{export.Node.Name}: {warning}");
            // Nothing undoes an export, so Ctrl-C need not wait for it.
            var driver = new HandoverDriver(work with { Abandonment = null });
            _summary.Exports.Add((await driver.RunAsync(export).ConfigureAwait(false), export.Plan));
        }
    }

    // An application that has appeared since the plan belongs to another operator, who is about to import it.
    private async Task CleanUpAsync(UpgradeHost host)
    {
        work.Output.Progress(host.Node.Name, "Cleaning up");
        string[] own = [_application, .. host.State.Upgrades.Where(each => !each.IsManaged).Select(each => each.Name)];
        HostState present = (await ReadAsync(host).ConfigureAwait(false)).State;
        foreach (UpgradeApplication application in present.Upgrades.Where(each => !each.IsManaged && own.Contains(each.Name)))
            await CleanupOf(host).RunAsync(application).ConfigureAwait(false);
    }

    // Another command may have begun to use the daemon since the plan was made.
    private async Task RemoveDaemonAsync(UpgradeHost host)
    {
        NodeFacts facts = await NodeFacts.ProbeAsync(host.Node.Connection, work.Cancellation).ConfigureAwait(false);
        if (
            await new HostReader(host.Node, work).ReadAsync(facts).ConfigureAwait(false) is
            { Upgrades.Count: 0, HasOtherApplications: false }
        )
            await new TemporaryDaemon(host.Node, work).RemoveAsync(facts).ConfigureAwait(false);
        else if (facts.IsTemporary)
            work.Output.WriteWarning($"{host.Node.Name}: the temporary daemon stays, because it has another application.");
    }
}
