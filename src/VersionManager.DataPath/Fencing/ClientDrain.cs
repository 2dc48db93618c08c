using System.Net.Sockets;
using VersionManager.Contracts;
using VersionManager.DataPath.FlowCaching;
using VersionManager.DataPath.Routing;

namespace VersionManager.DataPath.Fencing;

/// <summary>Watches a guest's connections on a thread of its own, and closes them on request.</summary>
/// <remarks>Only the final <see cref="ClientDisconnector"/> pass makes the fence safe. The rest spares clients errors.</remarks>
internal sealed class ClientDrain : IClientDrain
{
    // UDP has no acknowledgments that would show whether a response is pending.
    private static readonly TimeSpan DatagramGrace = TimeSpan.FromMilliseconds(10);

    private readonly RouterContext _context;
    private readonly FlowCache? _cache;
    private readonly ReleaseKey _key;
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<CloseRequest?> _request = new();
    private readonly TaskCompletionSource _disposed = new();
    private readonly TaskCompletionSource<int> _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private ClientDrain(RouterContext context, FlowCache? cache, ReleaseKey key) =>
        (_context, _cache, _key) = (context, cache, key);

    /// <summary>Starts to watch the connections of a version.</summary>
    public static ClientDrain Begin(RouterContext context, FlowCache? cache, ReleaseKey key)
    {
        var drain = new ClientDrain(context, cache, key);
        new Thread(drain.Run) { Name = "vmproxy-drain", IsBackground = true }.Start();
        return drain;
    }

    /// <inheritdoc/>
    public Task WaitUntilReadyAsync(CancellationToken cancellation) => _ready.Task.WaitAsync(cancellation);

    /// <inheritdoc/>
    public Task<int> CloseAsync(TimeSpan grace, CancellationToken cancellation)
    {
        if (!_request.TrySetResult(new CloseRequest(grace, cancellation)))
            throw new InvalidOperationException("The drain is already closed or disposed.");
        return _closed.Task;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _request.TrySetResult(null);
        _disposed.TrySetResult();
    }

    private void Run()
    {
        try
        {
            if (GuestClients.Of(_context, _cache, _key) is { } clients && TryDrain(clients))
                return;
            _ready.TrySetResult();
            if (_request.Task.Result is not { } request)
                return;
            EnsureFenced(request);
            _closed.SetResult(ClientDisconnector.Run(_context, _cache, _key));
        }
#pragma warning disable CA1031 // The caller gets the error.
        catch (Exception error)
#pragma warning restore CA1031
        {
            _ready.TrySetException(error);
            _closed.TrySetException(error);
        }
    }

    /// <summary>Returns false if the guest stopped or restarted meanwhile.</summary>
    private bool TryDrain(GuestClients clients)
    {
        using var tracked = new TrackedClients(clients);
        using var sockets = new SegmentSockets();
        using var block = new RequestBlock(_context, _cache, clients.Link);
        try
        {
            sockets.Capture(clients.Link);
            var watch = new ConnectionWatch(clients, tracked, sockets, _context.Options.Time);
            if (WatchUntilRequested(watch, tracked) is not { } request)
                return true;
            EnsureFenced(request);
            TimeSpan paused = watch.Now;
            IReadOnlyCollection<ConnectionKey> reset = new GracefulClose(clients, sockets, watch, block).Run(
                request.Grace,
                request.Cancellation
            );
            WaitForDatagrams(request.Grace, elapsed: watch.Now - paused);
            if (!clients.HasLink)
                return false;
            EnsureFenced(request);
            _closed.SetResult(ClientDisconnector.Run(clients, sockets, tracked.Current).Union(reset).Count());
            // Closing the sockets waits for RCU grace periods, and would delay the nft transactions that end the pause.
            _disposed.Task.Wait();
            return true;
        }
        catch (SocketException error) when (error.SocketErrorCode == SocketError.NetworkDown)
        {
            return false;
        }
    }

    private CloseRequest? WatchUntilRequested(ConnectionWatch watch, TrackedClients tracked)
    {
        watch.Start();
        while (!_request.Task.Wait(millisecondsTimeout: watch.Read() ? 2 : 0))
        {
            watch.Prune();
            if (!watch.IsReady || _ready.Task.IsCompleted)
                continue;
            // The pause may start now, and would have to look up each connection that has ended since the last pruning.
            tracked.Refresh();
            _ready.TrySetResult();
        }
        _ready.TrySetResult();
        return _request.Task.Result;
    }

    private void WaitForDatagrams(TimeSpan grace, TimeSpan elapsed)
    {
        TimeSpan left = (grace < DatagramGrace ? grace : DatagramGrace) - elapsed;
        if (
            left > TimeSpan.Zero
            && _context.Table.Ports.Any(port =>
                port.Application == _key.Application && port.Port.Protocol == TransportProtocol.Udp
            )
        )
            Thread.Sleep(left);
    }

    private void EnsureFenced(CloseRequest request)
    {
        request.Cancellation.ThrowIfCancellationRequested();
        if (_context.Table.GuestOf(_key) is { IsDefault: true })
            throw new IOException($"{_key.Application} {_key.Version} cannot be drained while it is the default version.");
    }

    private sealed record CloseRequest(TimeSpan Grace, CancellationToken Cancellation);
}
