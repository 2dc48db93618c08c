using System.Net.Sockets;
using VersionManager.DataPath.Fencing;
using VersionManager.Kernel.Sockets;

namespace VersionManager.ProxyService.Listeners;

/// <summary>Closes the connections that the host has accepted for a guest, as <see cref="DrainPolicy"/> says.</summary>
internal sealed class HostDrain : IClientDrain
{
    private static readonly TimeSpan WatchInterval = TimeSpan.FromMilliseconds(100);

    private readonly GuestConnections _connections;
    private readonly DrainPolicy _policy;
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<(TimeSpan Grace, CancellationToken Cancellation)?> _request = new();
    private readonly Task<int> _closed;

    /// <summary>Starts to watch the connections, on a thread of its own.</summary>
    public HostDrain(GuestConnections connections, DrainPolicy policy)
    {
        (_connections, _policy) = (connections, policy);
        _closed = Task.Factory.StartNew(Run, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    /// <summary>Shuts down some of a guest's connections, and returns their number.</summary>
    /// <exception cref="IOException">Clients still reach the guest.</exception>
    public static int Cut(GuestConnections connections, Func<HostConnection, bool> isChosen)
    {
        const int mostPasses = 20;
        HashSet<ulong> cut = [];
        for (int pass = 0; pass < mostPasses; pass++)
        {
            HostConnection[] open = [.. connections.Find().Where(each => isChosen(each) && !cut.Contains(each.Inode))];
            if (open is [])
                return cut.Count;
            // A producer that is cut off before the readers gets no acknowledgment for a lost job.
            foreach (HostConnection connection in open.OrderBy(each => each.Tcp?.SinceReceived))
                if (TryTake(connection, DrainStep.Cut))
                    cut.Add(connection.Inode);
        }

        throw new IOException("The version still gets connections from the host's listeners.");
    }

    /// <inheritdoc/>
    public Task WaitUntilReadyAsync(CancellationToken cancellation) =>
        Task.WhenAny(_ready.Task, _closed).Unwrap().WaitAsync(cancellation);

    /// <inheritdoc/>
    public Task<int> CloseAsync(TimeSpan grace, CancellationToken cancellation) =>
        _request.TrySetResult((grace, cancellation)) ? _closed : throw new InvalidOperationException("The drain is over.");

    /// <inheritdoc/>
    public void Dispose() => _request.TrySetResult(null);

    private static bool TryTake(HostConnection connection, DrainStep step) =>
        connection.TryUse(socket =>
        {
            if (step == DrainStep.Block)
            {
                PayloadFilter.Attach(socket);
                return;
            }

            socket.ShutDown(step == DrainStep.Cut ? SocketShutdown.Both : SocketShutdown.Receive);
            // A client that is still sending learns of the end only from a reset.
            PayloadFilter.Detach(socket);
        });

    private int Run()
    {
        do
        {
            if (_policy.Watch(_connections.Find(), Environment.TickCount64))
                _ready.TrySetResult();
        } while (!_request.Task.Wait(WatchInterval));
        return _request.Task.Result is { } request ? Close((long)request.Grace.TotalMilliseconds, request.Cancellation) : 0;
    }

    private int Close(long grace, CancellationToken cancellation)
    {
        Dictionary<ulong, HostConnection> touched = [];
        try
        {
            for (long paused = Environment.TickCount64; Environment.TickCount64 < paused + grace; Thread.Sleep(1))
            {
                cancellation.ThrowIfCancellationRequested();
                if (_policy.Next(_connections.Find(), paused, Environment.TickCount64, grace) is not [_, ..] steps)
                    return touched.Count;
                foreach ((HostConnection connection, DrainStep step) in steps.Where(each => each.Step != DrainStep.None))
                    if (TryTake(connection, step))
                        touched[connection.Inode] = connection;
            }

            cancellation.ThrowIfCancellationRequested();
            return Math.Max(touched.Count, Cut(_connections, connection => connection.Tcp is not null));
        }
        catch
        {
            foreach (HostConnection connection in touched.Values)
                _ = connection.TryUse(PayloadFilter.Detach);
            throw;
        }
    }
}
