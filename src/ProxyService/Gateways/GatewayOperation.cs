using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Drivers.Namespace;
using VersionManager.ProxyService.Operations;
using VersionManager.ProxyService.Releases;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Gateways;

/// <summary>
/// Runs the gateway of one application for as long as there shall be one: starts its process, replaces an older one by it, and
/// watches it. When the process ends, or another one is wanted, the next attempt begins. Every attempt begins with the processes
/// that run, whichever daemon has started them.
/// </summary>
internal sealed class GatewayOperation(
    string application,
    GatewayMonitor monitor,
    GatewayStarter starter,
    GatewayStore store,
    GatewayFolders folders,
    GatewayProcessOptions options,
    TimeProvider clock,
    ILogger log,
    Action<GatewayRecord> end,
    Action faultChanged
) : UnsavedOperation, IDisposable
{
    private readonly GatewaySockets _sockets = new();
    private readonly ChangeFeed<GatewaySpec?> _wanted = new(null, clock);
    private volatile GatewaySpec? _monitored;
    private volatile GatewayRecord? _current;
    private volatile Shown _shown = new(GatewayState.Starting, clock.GetUtcNow(), Starts: 0, Reason: null);

    /// <summary>Whether a process of the gateway runs, one that finishes its requests included.</summary>
    public bool IsUp => _current is not null || Records.Any(record => record.Process.IsAlive());

    /// <summary>Whether the process in use differs from the wanted one.</summary>
    public bool IsBeingReplaced => _current is { } current && current.Spec != _wanted.Value;

    /// <summary>Whether no gateway is wanted, and nothing is left of one.</summary>
    public bool IsOver => _wanted.Value is null && !IsUp;

    /// <summary>The gateway, for operators.</summary>
    public GatewayInfo Info
    {
        get
        {
            (Shown shown, GatewayRecord? current, GatewaySpec? wanted) = (_shown, _current, _wanted.Value);
            GatewaySpec? spec = wanted ?? current?.Spec;
            return new GatewayInfo(
                application,
                wanted is null ? GatewayState.Stopping : shown.State,
                spec?.Listen ?? "",
                spec?.Release,
                current?.Process.Id,
                shown.Since,
                shown.Starts,
                null,
                shown.Reason
            );
        }
    }

    private IEnumerable<GatewayRecord> Records => store.All.Where(record => record.Spec.Application == application);

    /// <inheritdoc/>
    public override string ToString() => $"The gateway of {application}";

    /// <summary>Why clients cannot reach a release through this gateway; null if they can.</summary>
    /// <param name="release">A release with a gateway section.</param>
    /// <param name="wanted">What the gateway shall be, which this operation may not have been told yet.</param>
    public GatewayFault? FaultOf(Release release, GatewaySpec wanted)
    {
        GatewayRecord? current = _current;
        if (current is not null && current.Spec != wanted && current.Process.IsAlive() && Suffices(current.Spec))
            return null;
        return _monitored == wanted ? monitor.Fault : GatewayFault.Starting(application);

        // A process serves until it is replaced, but only on its own ports and with its own program.
        bool Suffices(GatewaySpec running) =>
            release.Manifest.Gateway!.Ports.Select(ManagedPort.Parse).All(running.Ports.Contains)
            && running.HttpsPort == wanted.HttpsPort
            && (
                running.Release == wanted.Release
                || wanted.Release != (release.Manifest.Gateway.Program is null ? null : release.Key.Version)
            );
    }

    /// <summary>Changes what the gateway shall be; null for none. One caller at a time.</summary>
    /// <returns>Whether it was something else before.</returns>
    public bool Want(GatewaySpec? spec)
    {
        if (_wanted.Value == spec)
            return false;
        _wanted.Publish(spec);
        return true;
    }

    /// <inheritdoc/>
    public override async Task<IReadOnlyList<OperationStep>> BeginAsync(CancellationToken cancellation)
    {
        await RemoveStrangersAsync(cancellation);
        GatewayRecord[] running =
        [
            .. Records.Where(record => record.Retiring is null && record.Process.IsAlive()).OrderBy(record => record.Since),
        ];
        foreach (GatewayRecord record in Records.Except(running))
            end(record);
        if (_wanted.Value is not { } wanted)
            return running.Length == 0 ? [] : [Step("End", _ => EndAsync(running))];
        foreach (GatewayRecord record in running)
            _sockets.TakeFrom(record);

        // If the last daemon ended in the middle of a replacement, there are two: the latest is the next.
        GatewayRecord? next = running.LastOrDefault();
        bool starts = next?.Spec != wanted;
        GatewayRecord[] old = starts ? running : running[..^1];
        if (!running.Contains(_current))
            _current = old.LastOrDefault();
        if (_monitored != wanted)
        {
            monitor.Reset();
            _monitored = wanted;
        }
        faultChanged();
        List<OperationStep> steps = [];
        if (starts)
            steps.Add(Step("Start", async token => next = await StartAsync(wanted, token)));
        if (old.Length > 0)
            steps.Add(Step("Observe", token => ObserveAsync(next!, token)));
        steps.Add(Step("Use", _ => UseAsync(next!, old, starts)));
        steps.Add(Step("Watch", token => WatchAsync(next!, token)));
        return steps;
    }

    /// <inheritdoc/>
    public override Retry? Next(RefusalException? failure)
    {
        if (failure is null)
        {
            Update(status => status with { Attempt = 1 });
            return _wanted.Value is null ? null : new Retry(TimeSpan.Zero, IsCounted: false);
        }
        if (_shown.Reason != failure.Message)
            GatewayLog.Failed(log, application, failure.Message);
        Show(GatewayState.Failed, failure.Message);
        monitor.Failed(failure.Message);
        return new Retry(options.Restart.After(Status.Attempt));
    }

    /// <inheritdoc/>
    public override Task<string?> EndAsync(OperationState end, string? reason)
    {
        _sockets.Dispose();
        return Task.FromResult(reason);
    }

    /// <summary>Closes the daemon's descriptors of the sockets; to be called when the operation is over or paused.</summary>
    public void Dispose() => _sockets.Dispose();

    /// <summary>Ends processes that are not in the store, since a daemon ended just when it had started them: they have the
    /// port.</summary>
    private async Task RemoveStrangersAsync(CancellationToken cancellation)
    {
        IEnumerable<string> known = Records.Select(record => record.ControlGroup);
        foreach (string group in folders.ControlGroups(application).Except(known, StringComparer.Ordinal).ToArray())
            await ControlGroup.RemoveAsync(group, clock, cancellation);
    }

    private Task EndAsync(GatewayRecord[] running)
    {
        GatewayLog.Ending(log, application);
        Array.ForEach(running, end);
        _current = null;
        return Task.CompletedTask;
    }

    private async Task<GatewayRecord> StartAsync(GatewaySpec wanted, CancellationToken cancellation)
    {
        if (_current is null)
            Show(GatewayState.Starting, _shown.Reason);
        GatewayRecord started = await starter.StartAsync(wanted, _sockets.Open(wanted.Ports), cancellation);
        store.Put(started);
        return started;
    }

    /// <summary>The old process serves until the next one has run for a moment.</summary>
    private async Task ObserveAsync(GatewayRecord next, CancellationToken cancellation)
    {
        TimeSpan left = clock.Left(next.Since, options.Observed);
        try
        {
            await store.EndOf(next.Process).WaitAsync(left, clock, cancellation);
        }
        catch (TimeoutException)
        {
            return;
        }
        throw starter.Ended(next.Spec);
    }

    private Task UseAsync(GatewayRecord next, GatewayRecord[] old, bool started)
    {
        Array.ForEach(old, end);
        if (old.Length > 0)
            GatewayLog.Replaced(log, application, old[^1].Process.Id, next.Process.Id);
        else if (started)
            GatewayLog.Started(log, application, next.Process.Id, next.Spec.Listen);
        else if (_current != next)
            GatewayLog.Adopted(log, application, next.Process.Id);
        _current = next;
        if (started)
            _shown = new Shown(GatewayState.Running, clock.GetUtcNow(), _shown.Starts + 1, Reason: null);
        else
            Show(GatewayState.Running, null);
        faultChanged();
        return Task.CompletedTask;
    }

    /// <summary>Returns when another process is wanted, or this one has ended after a while; fails if it ended soon.</summary>
    private async Task WatchAsync(GatewayRecord current, CancellationToken cancellation)
    {
        Task ended = store.EndOf(current.Process);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task replaced = _wanted.WaitAsync(wanted => wanted != current.Spec, over.Token);
        Task monitored = monitor.WatchAsync(current, over.Token);
        await Task.WhenAny(ended, replaced);
        await over.CancelAsync();
        await Task.WhenAll(replaced, monitored).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        if (!ended.IsCompleted)
            return;
        _current = null;
        GatewayLog.Ended(log, application, current.Process.Id);
        // Negative where the clock was put back meanwhile.
        TimeSpan ran = clock.GetUtcNow() - current.Since;
        monitor.Exited(ran < TimeSpan.Zero ? TimeSpan.MaxValue : ran);
        if (_wanted.Value is not null && ran >= TimeSpan.Zero && ran < options.Settled)
            throw starter.Ended(current.Spec);
    }

    private void Show(GatewayState state, string? reason)
    {
        if (_shown.State != state || _shown.Reason != reason)
            _shown = _shown with { State = state, Since = clock.GetUtcNow(), Reason = reason };
    }

    private sealed record Shown(GatewayState State, DateTimeOffset Since, int Starts, string? Reason);
}
