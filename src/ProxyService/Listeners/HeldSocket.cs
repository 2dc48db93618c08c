using System.ComponentModel;
using System.Diagnostics;
using System.Net.Sockets;
using VersionManager.Hosting;
using VersionManager.Kernel.Sockets;

namespace VersionManager.ProxyService.Listeners;

/// <summary>Accepts the clients of a Unix socket while its server starts on the host, and then relays them to it.</summary>
/// <remarks>No other process can take over a queued connection, so these few last only as long as the daemon.</remarks>
internal sealed class HeldSocket
{
    // Further clients stay in the listener's queue until the release.
    private const int MostWaiting = 512;

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(30);

    // A client may have resolved the link just before it was replaced.
    private static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(200);

    private readonly HostListener _listener;
    private readonly IHeldPath _path;
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _waiting;

    /// <summary>Takes ownership of the listener, and starts to accept.</summary>
    public HeldSocket(HostListener listener, IHeldPath path, Action<Exception> report)
    {
        (_listener, _path) = (listener, path);
        new Thread(() => Run(report)) { IsBackground = true, Name = nameof(HeldSocket) }.Start();
    }

    /// <summary>Call this once the path leads to a server again.</summary>
    public void Release() => _released.TrySetResult();

    private static Socket Adopt(SharedSocket socket)
    {
        using (socket)
            return new(new SafeSocketHandle(DescriptorCalls.Duplicate(socket.Descriptor, 0), ownsHandle: true))
            {
                Blocking = true,
            };
    }

    private static async Task CopyAsync(NetworkStream from, NetworkStream to)
    {
        try
        {
            await from.CopyToAsync(to);
            to.Socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception error) when (error is IOException or SocketException)
        {
            // The receiver is gone. What it has sent is still delivered.
            from.Socket.Shutdown(SocketShutdown.Receive);
            to.Socket.Shutdown(SocketShutdown.Send);
        }
    }

    private void Run(Action<Exception> report)
    {
        var relays = new BackgroundTasks();
        var held = Stopwatch.StartNew();
        Stopwatch? released = null;
        while (released is null || released.Elapsed < Linger || _listener.Socket.IsReadable())
        {
            if (held.Elapsed > ListenerRules.LongestHold && released is null)
            {
                _path.Abandon();
                Release();
            }
            if (_released.Task.IsCompleted)
                released ??= Stopwatch.StartNew();
            else
                _path.Defend();
            if (released is null && _waiting >= MostWaiting)
                Thread.Sleep(1);
            else if (_listener.Socket.IsReadable(milliseconds: 1) && _listener.Socket.Accept() is { } client)
                relays.Run(_ => RelayAsync(client.Socket), report);
            else if (released?.Elapsed > ConnectTimeout)
                break;
        }
        _listener.Close();
        relays.DisposeAsync().AsTask().Wait();
    }

    private async Task RelayAsync(SharedSocket accepted)
    {
        using (accepted)
        {
            if (UnixPeer.Of(accepted) is not { } peer)
                return;
            string target = _path.OfServer;
            if (_released.Task.IsCompleted || !_path.IsOfServer(peer.Process))
            {
                Interlocked.Increment(ref _waiting);
                await _released.Task;
                // A client that has given up may have sent its request again.
                if (accepted.HasPeerClosed())
                    return;
                target = _path.OfClients;
            }
            if (await peer.ConnectAsync(target, ConnectTimeout) is not { } connected)
                return;
            try
            {
                await using NetworkStream server = new(Adopt(connected), ownsSocket: true),
                    client = new(Adopt(accepted), ownsSocket: true);
                await Task.WhenAll(CopyAsync(client, server), CopyAsync(server, client));
            }
            catch (Exception error) when (error is IOException or SocketException or Win32Exception)
            {
                // Both connections are closed.
            }
        }
    }
}

/// <summary>The path of a <see cref="HeldSocket"/>. No member throws.</summary>
internal interface IHeldPath
{
    /// <summary>Where clients connect.</summary>
    string OfClients { get; }

    /// <summary>Where the starting server's socket is kept from them.</summary>
    string OfServer { get; }

    /// <summary>Whether a process is part of the server's start, which must not wait for itself.</summary>
    bool IsOfServer(int process);

    /// <summary>Takes the path back if the server has bound it.</summary>
    void Defend();

    /// <summary>Gives the path up, because clients have waited too long.</summary>
    void Abandon();
}
