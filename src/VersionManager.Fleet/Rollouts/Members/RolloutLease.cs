using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;

namespace VersionManager.Fleet.Rollouts;

/// <summary>The rollout lock: a short lease from a quorum of members, renewed at each one independently.</summary>
internal sealed class RolloutLease(RolloutFleet fleet, bool force) : IAsyncDisposable
{
    public static readonly Rule RolloutLocked = Rule.Warning(
        Harm.WrongResult,
        "{holder} has held the rollout lock of {application} since {time}. Taking it ends that command before it is done.",
        "{advice}."
    );

    private const int CoordinatorRelays = 3;

    public static readonly TimeSpan Length = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan RenewalInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan AcquireTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan ReleaseTimeout = TimeSpan.FromSeconds(1);

    private readonly string _token = fleet.DeploymentToken ?? Guid.NewGuid().ToString("N");
    private readonly Grant?[] _grants = new Grant?[fleet.Nodes.Count];
    private readonly ChangeSignal _signal = new(fleet.Clock);
    private readonly CancellationTokenSource _stopRenewing = new();
    private readonly CancellationTokenSource _abandon = new();
    private Task _holding = Task.CompletedTask;
    private volatile RolloutLock? _rival;
    private volatile string? _error;
    private volatile bool _isAcquired;
    private volatile bool _isLost;

    /// <summary>Whether it is a deployment's lock. Every node must grant that, because settings are written without a quorum.
    /// The first node is asked first, so that one of two simultaneous operators wins.</summary>
    public bool IsOfDeployment { get; init; }

    private string Advice => IsOfDeployment ? "Wait longer with -LockTimeoutSec" : "Follow the rollout with Get-AppRollout";

    private bool NeedsAll => IsOfDeployment && !fleet.HasCoordinator;

    /// <summary>Whether the lock has been held without a gap since it was acquired.</summary>
    public bool IsHeld()
    {
        if (_isAcquired && !HasQuorum())
            _isLost = true;
        return _isAcquired && !_isLost;
    }

    /// <summary>Takes the lock, waiting for the lease of a dead holder to expire.</summary>
    /// <exception cref="NodeException">The holder is alive, or no quorum responds.</exception>
    public async Task AcquireAsync(CancellationToken cancellation)
    {
        _holding = Task.WhenAll(fleet.Nodes.Select(HoldAsync));
        await _signal.UntilAsync(() => IsGranted() || _rival is not null, AcquireTimeout, cancellation).ConfigureAwait(false);
        _isAcquired = IsGranted();
        if (_isAcquired)
            return;
        throw _rival is { } rival
            ? new NodeException(
                NodeErrorKind.RolloutLocked,
                fleet.Application,
                Consent
                    .None.Judge([RolloutLocked.Of(rival.Holder, fleet.Application, $"{rival.Acquired:u}", Advice)])[0]
                    .ToString()
            )
            : fleet.Interrupted(
                $"Too few nodes granted the rollout lock of {fleet.Application}, so the rollout holds its position. "
                    + $"Run the command again when they respond, or roll back with Stop-AppRollout. {_error}"
            );
    }

    /// <summary>Releases the lock. Leases at silent nodes expire.</summary>
    public async ValueTask DisposeAsync()
    {
        _stopRenewing.Cancel();
        await _holding.WaitAsync(ReleaseTimeout, fleet.Clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _abandon.Cancel();
        _stopRenewing.Dispose();
        _abandon.Dispose();
    }

    private bool IsGranted() => HasQuorum() && !(NeedsAll && _grants.Contains(null));

    // The monotonic clock stops while a laptop sleeps, and the wall clock can be set back.
    private bool HasQuorum()
    {
        (long timestamp, DateTimeOffset now) = (fleet.Clock.GetTimestamp(), fleet.Clock.GetUtcNow());
        return fleet.IsQuorum(
            _grants.Select(grant =>
                grant is not null && fleet.Clock.GetElapsedTime(grant.Timestamp, timestamp) < Length && now - grant.Time < Length
            )
        );
    }

    // The release follows the last renewal's response, so that it cannot be overtaken.
    private async Task HoldAsync(IRolloutNode node, int index)
    {
        (CancellationToken stop, CancellationToken abandon) = (_stopRenewing.Token, _abandon.Token);
        // With a coordinator, every renewal is a write to etcd, so most members are only a reserve.
        long started = fleet.Clock.GetTimestamp();
        if (fleet.HasCoordinator && index >= CoordinatorRelays)
            await _signal
                .UntilAsync(
                    () =>
                        fleet.Clock.GetElapsedTime(_grants.Take(CoordinatorRelays).Max(grant => grant?.Timestamp) ?? started)
                        > 2 * RenewalInterval,
                    stop
                )
                .ConfigureAwait(false);
        if (NeedsAll && index > 0)
            await _signal.UntilAsync(() => _grants[0] is not null, stop).ConfigureAwait(false);
        RolloutLock? previous = null;
        bool isDenied = false;
        while (!stop.IsCancellationRequested)
        {
            var sent = new Grant(fleet.Clock.GetTimestamp(), fleet.Clock.GetUtcNow());
            RolloutLock? current = await RequestAsync(node, abandon).ConfigureAwait(false);
            bool isGranted = current?.Token == _token;
            isDenied = current is not null && !isGranted;
            if (_isAcquired && isDenied && IsOfDeployment)
                _isLost = true;
            // A late renewal must not hide a gap.
            if (_isAcquired && !IsHeld())
                break;
            if (current is not null)
            {
                _grants[index] = isGranted ? sent : null;
                if (!isGranted && current.Token == previous?.Token && current.Renewals != previous.Renewals)
                    _rival = current;
                previous = current;
                _signal.Notify();
            }
            await _signal.SleepAsync(isGranted ? RenewalInterval : RetryInterval, stop).ConfigureAwait(false);
        }
        // A rollout leaves the lock to its deployment, and a deployment that lost its lease leaves it to its rollout.
        if (fleet.DeploymentToken is not null && !IsOfDeployment)
            return;
        if (IsOfDeployment)
            await _signal.SleepAsync(Timeout.InfiniteTimeSpan, stop).ConfigureAwait(false);
        // The node would record a release of a lock that this shell does not have.
        if (!isDenied)
            await node.UnlockAsync(_token, abandon).ConfigureAwait(false);
    }

    private async Task<RolloutLock?> RequestAsync(IRolloutNode node, CancellationToken cancellation)
    {
        var request = new RolloutLockRequest(
            _token,
            $"{fleet.Author.Name} (process {Environment.ProcessId})",
            (int)Length.TotalSeconds,
            force && !_isAcquired
        );
        try
        {
            return await node.LockAsync(request, cancellation).ConfigureAwait(false);
        }
        catch (Exception error) when (!cancellation.IsCancellationRequested)
        {
            _error = error.Message;
            return null;
        }
    }

    private sealed record Grant(long Timestamp, DateTimeOffset Time);
}
