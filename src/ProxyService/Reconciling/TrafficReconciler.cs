using System.Runtime.ExceptionServices;
using VersionManager.Contracts;
using VersionManager.DataPath.Routes;
using VersionManager.Hosting;
using VersionManager.ProxyService.Folders;
using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Listeners;
using VersionManager.ProxyService.Ports;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Routes;
using VersionManager.ProxyService.ShadowRecords;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Reconciling;

/// <summary>
/// The only part of the daemon that acts on traffic plans. Each change of versions, guests or ports starts a generation, which it
/// applies to the gateways, the kernel, open connections and the role hooks. Operations submit events and wait here.
/// </summary>
internal sealed class TrafficReconciler : SupervisedLoop
{
    private static readonly TimeSpan HandoverTimeout = TimeSpan.FromSeconds(10);

    private readonly VersionTable _versions;
    private readonly IGuestHost _guests;
    private readonly ReleaseStore _store;
    private readonly RouteGenerations _generations;
    private readonly RouteTableBuilder _tables;
    private readonly IDataPath _path;
    private readonly PublishedRoutes _gateways;
    private readonly ClientCloser _closer;
    private readonly TrafficHooks _hooks;
    private readonly WorkerSwitch _workers;
    private readonly SocketLinks _sockets;
    private readonly HostListeners _listeners;
    private readonly ILogger _log;
    private readonly BackgroundTasks _tasks = new();
    private readonly VersionSteps<Closure> _closures;
    private readonly VersionSteps<Role> _roles;
    private readonly Lock _lock = new();
    private NodeTraffic? _traffic;
    private long _generation;
    private long _applying;
    private bool _isStarted;
    private bool _runsSteps;

    public TrafficReconciler(
        VersionTable versions,
        IGuestHost guests,
        PortRegistry ports,
        ShadowTable shadows,
        ReleaseStore store,
        RouteGenerations generations,
        RouteTableBuilder tables,
        IDataPath path,
        PublishedRoutes gateways,
        ClientCloser closer,
        TrafficHooks hooks,
        WorkerSwitch workers,
        GrantStore grants,
        SocketLinks sockets,
        HostListeners listeners,
        StatusBoard board,
        TimeProvider clock,
        ILogger<TrafficReconciler> log
    )
        : base(clock)
    {
        (_versions, _guests, _store, _generations, _tables) = (versions, guests, store, generations, tables);
        (_path, _gateways, _closer, _hooks, _log) = (path, gateways, closer, hooks, log);
        (_closures, _roles) = (new(_tasks, board, clock, log), new(_tasks, board, clock, log));
        (_sockets, _listeners, _workers) = (sockets, listeners, workers);
        listeners.Outdated += () => generations.Request();
        grants.Changed += () => generations.Request();
        versions.Changed += () => Reconcile();
        guests.Changed += () => Reconcile(force: true);
        ports.Changed += () => generations.Request();
        shadows.Changed += (before, after) =>
        {
            gateways.Refresh();
            if ((before?.IsLive, before?.ReachesSource) != (after?.IsLive, after?.ReachesSource))
                generations.Request();
        };
    }

    /// <summary>The label of this loop in the metrics.</summary>
    public override string Name => "RoutePublisher";

    /// <summary>Starts the data path. Call it once the guests that outlived the last daemon are found again.</summary>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        _isStarted = true;
        NodeTraffic traffic = Reconcile(force: true)!;
        await _path.StartAsync(_tables.Build(traffic, _listeners.Prepare(traffic)), cancellationToken);
        await base.StartAsync(cancellationToken);
        await _generations.FlushAsync(cancellationToken);
    }

    /// <summary>Starts to close connections and run role hooks, which may need the guest API.</summary>
    public void StartSteps()
    {
        lock (_lock)
        {
            if (!_runsSteps)
                (_runsSteps, _traffic) = (true, null);
        }
        Reconcile();
    }

    /// <summary>Stops. The last rules stay in the kernel. Steps of later generations fail, and so do waits for them.</summary>
    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await _tasks.DisposeAsync();
        await base.StopAsync(cancellationToken);
    }

    /// <summary>Waits until the kernel has the current generation, and gateways can read it.</summary>
    /// <exception cref="RefusalException">The kernel's rules cannot be changed.</exception>
    public Task WaitForRoutesAsync(CancellationToken cancellation)
    {
        Reconcile();
        return _generations.WaitAsync(_generations.Requested, cancellation);
    }

    /// <summary>Waits until a version's open connections are as its admission says, and returns that admission.</summary>
    /// <exception cref="Exception">The last attempt to close them failed with this error.</exception>
    public async Task<Admission?> WaitForAdmissionAsync(ReleaseKey key, CancellationToken cancellation)
    {
        while (true)
        {
            StartSteps();
            (NodeTraffic? traffic, VersionStep<Closure>? step) = Look();
            await (step?.Tried.Task.WaitAsync(cancellation) ?? Task.CompletedTask);
            if (step != Look().Step)
                continue;
            if (step?.Failure is { } failure)
                ExceptionDispatchInfo.Throw(failure);
            return traffic?.PlanOf(key.Application).Of(key.Version)?.Admission;
        }

        (NodeTraffic? Traffic, VersionStep<Closure>? Step) Look()
        {
            lock (_lock)
                return (_traffic, _closures.Of(key));
        }
    }

    /// <summary>Waits for the first attempt to give a version its role, and returns its current error; null for none.</summary>
    public async Task<string?> WaitForRoleAsync(ReleaseKey key, CancellationToken cancellation)
    {
        StartSteps();
        if (_roles.Of(key) is not { } step)
            return null;
        await step.Tried.Task.WaitAsync(cancellation);
        return step.Failure?.Message;
    }

    /// <summary>Waits for the first attempt to fence and deactivate every version but the owner, and returns an error.</summary>
    /// <returns>Null if all are inactive.</returns>
    public async Task<string?> WaitForInactiveAsync(string application, CancellationToken cancellation)
    {
        VersionView view = _versions.View;
        string?[] errors = await Task.WhenAll(
            from key in view.Running
            where key.Application == application && key.Version != view.TrafficOf(application).Owner
            select WaitAsync(key)
        );
        return errors.FirstOrDefault(error => error is not null);

        async Task<string?> WaitAsync(ReleaseKey key)
        {
            Task fence = WaitForAdmissionAsync(key, cancellation);
            await fence.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
            string? role = await WaitForRoleAsync(key, cancellation);
            return fence.IsCompletedSuccessfully ? role : fence.Exception?.InnerException?.Message ?? "The daemon is stopping.";
        }
    }

    /// <summary>Applies the latest generation to the kernel, so that a burst of changes costs two tables.</summary>
    protected override async Task TurnAsync(CancellationToken stoppingToken)
    {
        _applying = await _generations.NextAsync(stoppingToken);
        NodeTraffic traffic = Observe();
        RouteTable table = _tables.Build(traffic, _listeners.Prepare(traffic));
        _sockets.Publish(
            application =>
                traffic.PlanOf(application).Default is { } version ? traffic.GuestOf(new(application, version))?.Slot : null,
            (application, problem) => TrafficLog.Problem(_log, application, problem),
            _listeners.PathOf
        );
        await _path.ApplyAsync(table, stoppingToken);
        _listeners.Admit();
        _generations.ReportApplied(_applying, table);
        TrafficLog.RoutesApplied(_log, table.Guests.Count, table.Ports.Count);
    }

    /// <inheritdoc/>
    protected override void ReportFailure(Exception exception, int inARow)
    {
        TrafficLog.RoutesFailed(_log, exception);
        _generations.ReportFailed(_applying, exception.Message);
    }

    private NodeTraffic Observe() => new(_versions.View, _guests.All, key => _store.Find(key)?.Manifest);

    // A waiter may get here before the event of its own change does, so an unchanged view starts no generation.
    private NodeTraffic? Reconcile(bool force = false)
    {
        NodeTraffic traffic;
        long generation;
        lock (_lock)
        {
            if (!_isStarted)
                return null;
            if (force || !ReferenceEquals(_traffic?.View, _versions.View))
            {
                _traffic = Observe();
                _generation = _generations.Request();
                if (_runsSteps)
                    SetSteps(_traffic);
            }
            (traffic, generation) = (_traffic!, _generation);
        }
        _gateways.Publish(traffic, generation);
        return traffic;
    }

    private void SetSteps(NodeTraffic traffic)
    {
        Dictionary<ReleaseKey, Closure> closures = [];
        Dictionary<ReleaseKey, Role> roles = [];
        foreach ((string application, TrafficPlan plan) in traffic.Plans)
        {
            foreach (VersionPlan version in plan.Versions)
            {
                var key = new ReleaseKey(application, version.Version);
                if (Closure.Of(plan, version, traffic.View.Running.Contains(key)) is { } closure)
                    closures[key] = closure;
                if (version.Role is { } role)
                    roles[key] = role;
            }
        }
        _closer.Watch(traffic, AfterPause);
        _closures.Set(closures, CloseAsync);
        _roles.Set(roles, ApplyRoleAsync);
    }

    private Task CloseAsync(VersionStep<Closure> step, CancellationToken cancellation)
    {
        // The step may start before its generation has reached the gateways' routes.
        Reconcile();
        return _closer.ApplyAsync(step, cancellation);
    }

    private async Task ApplyRoleAsync(VersionStep<Role> step, CancellationToken cancellation)
    {
        ReleaseKey key = step.Key;
        if (step.Interrupts)
            await _hooks.KillAsync(key, TrafficHooks.RoleCommand, cancellation);
        if (step.Target.ActiveIn is null)
        {
            // A cutover must copy the writes of the last job. Otherwise, a long job must not delay the next worker.
            await _workers.StopAsync(key, waits: _versions.View.TrafficOf(key.Application).IsExclusive, cancellation);
            await WaitForAdmissionAsync(key, cancellation);
        }
        // Where clients are held, a cutover has deactivated its source already.
        else if (Reconcile()?.PlanOf(key.Application) is { HoldsClients: false })
            await Deadline.TryWaitAsync(
                token => WaitForInactiveAsync(key.Application, token),
                HandoverTimeout,
                Clock,
                cancellation
            );
        await _hooks.RunRoleAsync(key, step.Target, _versions.View.TrafficOf(key.Application), cancellation);
        if (step.Target.ActiveIn is not { } epoch)
            return;
        await _workers.StartAsync(key, cancellation);
        _versions.Apply(key.Application, new TrafficEvent.Activated(epoch));
    }

    private void AfterPause(string application, Action action) =>
        _tasks.Run(
            async stopping =>
            {
                try
                {
                    if (_versions.View.TrafficOf(application).Active is { } active)
                        await WaitForRoleAsync(new ReleaseKey(application, active), stopping);
                    await WaitForRoutesAsync(stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
                finally
                {
                    action();
                }
            },
            error => TrafficLog.Crashed(_log, application, error)
        );
}
