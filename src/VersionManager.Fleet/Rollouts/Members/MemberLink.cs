using VersionManager.Contracts.Control;

namespace VersionManager.Fleet.Rollouts;

/// <summary>Follows one member's status and keeps its record up to date, independently of all other members.</summary>
internal sealed class MemberLink(string name, IRolloutNode node, SharedRecord shared, ChangeSignal changed, TimeProvider clock)
{
    // Longer than the lease plus a poll: a shell that is cut off loses the lock before it blames the nodes.
    private static readonly TimeSpan OutageTimeout = TimeSpan.FromSeconds(15);

    // As long as Install-VmNode waits: on a busy host, a daemon takes longer to restart than the outage timeout.
    private static readonly TimeSpan RestartTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);

    private readonly object _lock = new();
    private volatile View? _view;
    private volatile Exception? _error;
    private volatile bool _isRestarting;
    private long _lastInSync = clock.GetTimestamp();

    public string Name => name;
    public IRolloutNode Node => node;
    public bool HasResponded => _view is not null;

    /// <summary>The record that the member has.</summary>
    public ParsedRecord? Held => _view?.Record;

    public bool IsInSync => Held == shared.Current;

    /// <summary>Its last status; null unless that is about this rollout.</summary>
    public RolloutStatus? Status => _view is { } view && view.Record?.Record.Id == shared.Current.Record.Id ? view.Status : null;

    /// <summary>The last error since it was in sync.</summary>
    public Exception? Error => _error;

    /// <summary>Whether it has been silent, or has not stored the record, for too long.</summary>
    public bool IsUnreachable =>
        clock.GetElapsedTime(Interlocked.Read(ref _lastInSync)) > (_isRestarting ? RestartTimeout : OutageTimeout);

    /// <summary>Long-polls until cancelled.</summary>
    public async Task FollowAsync(CancellationToken cancellation)
    {
        View? last = null;
        while (!cancellation.IsCancellationRequested)
            last = await ReceiveAsync(node.GetAsync(last?.Status.Sequence, cancellation), last?.Record, cancellation)
                .ConfigureAwait(false);
    }

    /// <summary>Sends each new record until cancelled.</summary>
    public async Task PushAsync(Func<bool> mayWrite, CancellationToken cancellation)
    {
        while (true)
        {
            await shared.Changed.UntilAsync(() => !IsInSync && mayWrite(), cancellation).ConfigureAwait(false);
            ParsedRecord sent = shared.Current;
            await ReceiveAsync(node.PutAsync(sent.Envelope, cancellation), unchanged: null, cancellation).ConfigureAwait(false);
            await shared
                .Changed.UntilAsync(() => IsInSync || shared.Current != sent, RetryInterval, cancellation)
                .ConfigureAwait(false);
        }
    }

    private async Task<View?> ReceiveAsync(Task<RolloutStatus> request, ParsedRecord? unchanged, CancellationToken cancellation)
    {
        View? before = _view;
        try
        {
            RolloutStatus status = await request.ConfigureAwait(false);
            ParsedRecord? record = status.Record is null
                ? unchanged
                : await shared.LearnAsync(status.Record, cancellation).ConfigureAwait(false);
            var view = new View(status with { Record = null }, record);
            Update(view, before);
            return view;
        }
        catch (Exception error) when (!cancellation.IsCancellationRequested)
        {
            _error = error;
            // The host responds, and its guests keep serving. A member that already counts as unreachable stays so.
            if (error is NodeException { Kind: NodeErrorKind.DaemonNotRunning } && HasResponded && !IsUnreachable)
                _isRestarting = true;
            await changed.SleepAsync(RetryInterval, cancellation).ConfigureAwait(false);
            return null;
        }
    }

    private void Update(View view, View? before)
    {
        lock (_lock)
        {
            // Sequences order only overlapping requests, because a reboot with a wrong clock can lower them.
            if (ReferenceEquals(_view, before) || view.Status.Sequence >= _view!.Status.Sequence)
                _view = view;
            if (IsInSync)
            {
                _error = null;
                Interlocked.Exchange(ref _lastInSync, clock.GetTimestamp());
                _isRestarting = false;
            }
        }
        changed.Notify();
    }

    private sealed record View(RolloutStatus Status, ParsedRecord? Record);
}
