using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using VersionManager.GatewayService.Routes;

namespace VersionManager.GatewayService.Connections;

/// <summary>
/// Accepts clients for Kestrel. While many requests wait for the end of a pause, it parks new connections unread: a bare socket
/// takes a small fraction of the memory of a parsed request.
/// </summary>
internal sealed class ParkingListener(Socket listener, SocketConnectionContextFactory connections, HoldQueue queue)
    : IConnectionListener
{
    private readonly Queue<Socket> _parked = new();
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task<Socket?>? _accepting;

    public EndPoint EndPoint { get; } = listener.LocalEndPoint!;

    /// <summary>Listens on an address or an inherited socket.</summary>
    /// <exception cref="AddressInUseException">Another process has the port.</exception>
    public static ParkingListener Bind(EndPoint endpoint, SocketConnectionContextFactory connections, HoldQueue queue)
    {
        try
        {
            Socket socket = SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);
            socket.Listen();
            return new ParkingListener(socket, connections, queue);
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            throw new AddressInUseException(e.Message, e);
        }
    }

    /// <summary>Returns the next connection; null after <see cref="UnbindAsync"/>. One caller at a time.</summary>
    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        while (true)
        {
            _accepting ??= AcceptSocketAsync();
            if (_parked.Count > 0 && await queue.WaitWhileCrowdedAsync(_accepting))
                return await UnparkAsync();
            if (await _accepting is not { } socket)
                break;
            _accepting = null;
            if (!queue.TryPark())
                return connections.Create(socket);
            _parked.Enqueue(socket);
        }
        if (_parked.Count > 0)
            return await UnparkAsync();
        _drained.TrySetResult();
        return null;
    }

    /// <summary>Stops accepting, and waits until Kestrel has the parked connections, so that a handover forwards them.</summary>
    public async ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        listener.Dispose();
        await _drained.Task.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public ValueTask DisposeAsync()
    {
        listener.Dispose();
        return default;
    }

    private async Task<ConnectionContext> UnparkAsync()
    {
        // Lets the previous connection start first, which spreads the burst that the application gets.
        await Task.Yield();
        queue.Unpark();
        return connections.Create(_parked.Dequeue());
    }

    private async Task<Socket?> AcceptSocketAsync()
    {
        while (true)
        {
            try
            {
                Socket socket = await listener.AcceptAsync();
                socket.NoDelay = true;
                // Streams have no idle timeout, so nothing else would notice a client that has vanished.
                socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
                return socket;
            }
            catch (Exception e)
                when (e is ObjectDisposedException or SocketException { SocketErrorCode: SocketError.OperationAborted })
            {
                return null;
            }
            catch (SocketException)
            {
                // The client reset the connection, or descriptors ran out. Retrying in place would starve other work.
                await Task.Yield();
            }
        }
    }
}
