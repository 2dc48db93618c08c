using VersionManager.Contracts;
using VersionManager.Hosting;
using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Operations;
using VersionManager.ProxyService.Routes;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Cutovers.Local;

/// <summary>Makes each running version match its role: runs its activate hook, or disconnects and deactivates it.</summary>
internal sealed class VersionRoles(
    VersionTable versions,
    CutoverHooks hooks,
    IRoutePublisher routes,
    Func<IDataPath> path,
    IGateways gateways,
    StatusBoard board,
    TimeProvider clock,
    ILogger<VersionRoles> log
) : IAsyncDisposable
{
    private static readonly RetryPolicy Retry = new(int.MaxValue)
    {
        FirstBackOff = TimeSpan.FromMilliseconds(250),
        MaximalBackOff = TimeSpan.FromSeconds(10),
    };
    private static readonly TimeSpan HandoverTimeout = TimeSpan.FromSeconds(10);
    private readonly Dictionary<ReleaseKey, Change> _changes = [];
    private readonly BackgroundTasks _tasks = new();

    /// <summary>Starts the work for every version whose role has changed.</summary>
    public void Reconcile()
    {
        lock (_changes)
        {
            VersionView view = versions.View;
            foreach (ReleaseKey key in _changes.Keys.Union(view.Running).OrderBy(key => key.Version).ToArray())
            {
                Change? previous = _changes.GetValueOrDefault(key);
                if (RoleOf(view, key) is not { } role)
                    _changes.Remove(key);
                else if (role != previous?.Role)
                    Start(key, _changes[key] = new Change(role), previous);
            }
        }
    }

    /// <summary>Waits for the first attempt to give a version its role, and returns its current error; null if there is
    /// none.</summary>
    public async Task<string?> WaitAsync(ReleaseKey key, CancellationToken cancellation)
    {
        Reconcile();
        if (Find(key) is not { } change)
            return null;
        await change.Tried.Task.WaitAsync(cancellation);
        return change.Failure;
    }

    /// <summary>Waits for the first attempt to deactivate every version but the owner.</summary>
    public Task WaitForInactiveAsync(string application, CancellationToken cancellation) =>
        Task.WhenAll(
            versions
                .View.Running.Where(key =>
                    key.Application == application && key.Version != versions.View.TrafficOf(application).Owner
                )
                .Select(key => WaitAsync(key, cancellation))
        );

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _tasks.DisposeAsync();

    private Change? Find(ReleaseKey key)
    {
        lock (_changes)
            return _changes.GetValueOrDefault(key);
    }

    private Role? RoleOf(VersionView view, ReleaseKey key)
    {
        TrafficRecord traffic = view.TrafficOf(key.Application);
        if (!view.Running.Contains(key) || !(traffic.IsExclusive || hooks.Has(key, "activate") || hooks.Has(key, "deactivate")))
            return null;
        if (traffic.Owner != key.Version)
            return new Role(ActiveIn: null, IsFenced: traffic.IsExclusive);
        return traffic.Standing == Standing.Confirmed ? new Role(traffic.Epoch, IsFenced: false) : null;
    }

    private void Start(ReleaseKey key, Change change, Change? previous) =>
        _tasks.Run(
            async stopping =>
            {
                try
                {
                    await versions.RunWhileAsync(
                        _ => IsCurrent(key, change),
                        token => RetryAsync(key, change, previous is { Failure: not null }, token),
                        stopping
                    );
                }
                finally
                {
                    board.SetFailure(key.Application, WorkOf(key, change), null);
                    change.Tried.TrySetResult();
                }
            },
            error => CutoverLog.Crashed(log, key.Application, error)
        );

    private bool IsCurrent(ReleaseKey key, Change change)
    {
        Reconcile();
        return Find(key) == change;
    }

    private async Task RetryAsync(ReleaseKey key, Change change, bool interrupts, CancellationToken cancellation)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                if (interrupts)
                    await hooks.KillRoleAsync(key, cancellation);
                await (
                    change.Role.ActiveIn is { } epoch
                        ? ActivateAsync(key, epoch, cancellation)
                        : DeactivateAsync(key, cancellation)
                );
                change.Failure = null;
                return;
            }
            catch (Exception error) when (!cancellation.IsCancellationRequested)
            {
                if (error.Message != change.Failure)
                    CutoverLog.Problem(log, key.Application, error.Message);
                change.Failure = error.Message;
                board.SetFailure(key.Application, WorkOf(key, change), error.Message);
                change.Tried.TrySetResult();
            }
            await Task.Delay(Retry.BackOff(attempt), clock, cancellation);
        }
    }

    private async Task ActivateAsync(ReleaseKey key, long epoch, CancellationToken cancellation)
    {
        TrafficRecord traffic = versions.View.TrafficOf(key.Application);
        // A cutover has deactivated its source already.
        if (!traffic.IsExclusive)
            await Deadline.TryWaitAsync(
                token => WaitForInactiveAsync(key.Application, token),
                HandoverTimeout,
                clock,
                cancellation
            );
        await hooks.RunRoleAsync(key, "activate", traffic, cancellation);
        versions.Apply(key.Application, new TrafficEvent.Activated(epoch));
    }

    private async Task DeactivateAsync(ReleaseKey key, CancellationToken cancellation)
    {
        TrafficRecord traffic = versions.View.TrafficOf(key.Application);
        if (traffic is { IsExclusive: true, Pending: not { Stage: CutoverStage.Fenced } })
        {
            await routes.FlushAsync(cancellation);
            await path().DisconnectClientsAsync(key, cancellation);
            if (traffic.Standing is Standing.Suspended or Standing.Excluded or Standing.Lost)
                await gateways.FenceAsync(key.Application, TimeSpan.Zero, cancellation);
        }
        await hooks.RunRoleAsync(key, "deactivate", traffic, cancellation);
    }

    private static string WorkOf(ReleaseKey key, Change change) => $"{key.Version} {change.Role.ActiveIn}";

    /// <param name="ActiveIn">The epoch in which the version is the owner; null if it is not.</param>
    /// <param name="IsFenced">Whether it must have no client connections.</param>
    private sealed record Role(long? ActiveIn, bool IsFenced);

    private sealed class Change(Role role)
    {
        public Role Role { get; } = role;

        public TaskCompletionSource Tried { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Null once the version has the role.</summary>
        public string? Failure { get; set; } = "The activate or deactivate hook was interrupted by a guest exit or an abort.";
    }
}
