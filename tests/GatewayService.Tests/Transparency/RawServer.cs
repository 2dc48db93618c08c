using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace VersionManager.GatewayService.Tests.Transparency;

/// <summary>An application whose every byte a test controls.</summary>
internal sealed class RawServer : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly Func<RawConnection, RawMessage, Task<bool>> _handle;

    /// <param name="handle">Gets each request's head, and returns whether the connection stays open.</param>
    public RawServer(Func<RawConnection, RawMessage, Task<bool>> handle)
    {
        _handle = handle;
        _listener.Start();
        Port = ((IPEndPoint)_listener.LocalEndpoint).Port;
        _ = AcceptAsync();
    }

    public int Port { get; }

    /// <summary>The connection of each request so far.</summary>
    public ConcurrentQueue<RawConnection> Requests { get; } = [];

    /// <summary>A server that reads each request and sends a fixed response.</summary>
    public static RawServer Responding(string response) =>
        new(
            async (connection, head) =>
            {
                await connection.ReadBodyAsync(head);
                await connection.WriteAsync(response);
                return true;
            }
        );

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync()
    {
        while (true)
            _ = ServeAsync(await _listener.AcceptTcpClientAsync());
    }

    // Any failure closes the connection, which the client of the test notices.
    private async Task ServeAsync(TcpClient client)
    {
        client.NoDelay = true;
        using var connection = new RawConnection(client);
        RawMessage head;
        do
        {
            head = await connection.ReadHeadAsync();
            Requests.Enqueue(connection);
        } while (await _handle(connection, head));
    }
}
