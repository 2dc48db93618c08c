using System.Net;
using System.Net.Sockets;
using VersionManager.Contracts.Wire;
using VersionManager.DataPath.Peers;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Routing.Ip6;

/// <summary>
/// The one use of the overlay's port over IPv6: whoever connects is told the node's IPv4 address, where everything else is agreed
/// on. So a node learns which node an IPv6 address belongs to, and that node then proves it.
/// </summary>
internal static class Ip6Identity
{
    private const int Backlog = 64;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Opens the port in the calling thread's network namespace, and tells everybody who connects until the router
    /// stops. On a host without IPv6 it does nothing.</summary>
    /// <param name="context">The objects that the loops share.</param>
    /// <exception cref="SocketException">The port is taken, and guests have IPv6: they could not be reached.</exception>
    public static void Begin(RouterContext context)
    {
        if (!Socket.OSSupportsIPv6)
            return;
        Socket listener = new(AddressFamily.InterNetworkV6, SocketType.Stream, ProtocolType.Tcp) { DualMode = false };
        try
        {
            listener.Bind(new IPEndPoint(IPAddress.IPv6Any, context.Options.OverlayPort));
            listener.Listen(Backlog);
        }
        catch (SocketException error) when (context.Ip6 is null)
        {
            listener.Dispose();
            context.Log.NotServedOverIp6(context.Options.OverlayPort, error.Message);
            return;
        }

        context.Background.Run(stopping => ServeAsync(listener, context, stopping), context.Log.Defect);
    }

    /// <summary>Asks which node a host is.</summary>
    /// <param name="host">The host's IPv6 address.</param>
    /// <param name="port">The overlay's port.</param>
    /// <param name="cancellation">Cancels the operation.</param>
    /// <returns>The node's IPv4 address, and whether it takes flows over IPv6; null where the host has no daemon.</returns>
    /// <exception cref="SocketException">The host was not reached.</exception>
    public static async Task<(uint Node, bool TakesFlows)?> AskAsync(IPAddress host, int port, CancellationToken cancellation)
    {
        using Socket socket = new(AddressFamily.InterNetworkV6, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(new IPEndPoint(host, port), cancellation);
            await using NetworkStream stream = new(socket);
            ReceivedHeader answer = await ReceivedHeader.ReadAsync(stream, cancellation);
            return answer.Result == HeaderResult.Complete && answer.Parse() is { Others.Length: StreamHeader.OtherLength } said
                ? (Ipv4.ToUInt32(new IPAddress(said.Others)), said.Status == StreamStatus.Accepted)
                : null;
        }
        catch (SocketException error) when (error.SocketErrorCode == SocketError.ConnectionRefused)
        {
            return null;
        }
        catch (IOException)
        {
            // Another program ended the connection.
            return null;
        }
    }

    private static async Task ServeAsync(Socket listener, RouterContext context, CancellationToken stopping)
    {
        using (listener)
        {
            while (!stopping.IsCancellationRequested)
            {
                try
                {
                    using Socket asking = await listener.AcceptAsync(stopping);
                    // The kernel has room for so little, whoever reads it or not.
                    asking.Blocking = false;
                    asking.Send(Answer(context));
                }
                catch (SocketException)
                {
                    // It has left already, or this process has too many files open for a moment.
                    await Task.Delay(Pause, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
                catch (OperationCanceledException)
                {
                    return;
                }
            }
        }
    }

    private static byte[] Answer(RouterContext context)
    {
        byte[] answer = new byte[StreamHeader.MaximalLength];
        new StreamHeader
        {
            Command = StreamCommand.Local,
            Status = context.Ip6?.TakesFlows == true ? StreamStatus.Accepted : StreamStatus.NotManaged,
            Others = (context.Options.AdvertisedAddress ?? context.Options.NodeAddress).GetAddressBytes(),
        }.TryWrite(answer, out int length);
        return answer[..length];
    }
}
