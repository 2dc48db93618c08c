using System.Net;
using System.Net.Sockets;
using VersionManager.Contracts;
using VersionManager.DataPath.Peers;

namespace VersionManager.DataPath.Routing.Offload;

/// <summary>Tests whether a peer's version ports are reachable. A firewall between the nodes may allow only the overlay
/// port.</summary>
/// <param name="context">What the loops share.</param>
/// <param name="target">The peer's address and probe port.</param>
internal sealed class PortProbe(RouterContext context, IPEndPoint target)
{
    /// <summary>The content of a UDP probe, and the response over both protocols. They differ, so that a forged datagram cannot
    /// make two nodes respond to each other forever.</summary>
    public const byte Request = (byte)'?',
        Response = (byte)'!';

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1),
        RetryDelay = TimeSpan.FromMilliseconds(300);
    private static readonly TransportProtocol[] Protocols = Enum.GetValues<TransportProtocol>();

    /// <summary>Finds the protocols over which the ports are unreachable. That takes about 4 s if there is one.</summary>
    /// <returns>The protocols; null if the peer does not respond on the overlay port either, so that nothing is known.</returns>
    public async Task<TransportProtocol[]?> FindBlockedAsync(CancellationToken cancellation)
    {
        TransportProtocol[] failed = await FindFailingAsync(Protocols, Timeout, cancellation);
        failed = await FindFailingAsync(failed, Timeout, cancellation);
        if (failed.Length > 0 && !await IsPeerUpAsync(cancellation))
            return null;
        return await FindFailingAsync(failed, 2 * Timeout, cancellation);
    }

    private async Task<TransportProtocol[]> FindFailingAsync(
        TransportProtocol[] protocols,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        bool[] reached = await Task.WhenAll(protocols.Select(protocol => ReachesAsync(protocol, timeout, cancellation)));
        return [.. protocols.Where((_, index) => !reached[index])];
    }

    private async Task<bool> ReachesAsync(TransportProtocol protocol, TimeSpan timeout, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(timeout);
        bool isTcp = protocol == TransportProtocol.Tcp;
        try
        {
            using var socket = new Socket(
                AddressFamily.InterNetwork,
                isTcp ? SocketType.Stream : SocketType.Dgram,
                (ProtocolType)protocol
            );
            // Offloaded flows come from this address, whichever the host would choose.
            socket.Bind(new IPEndPoint(context.Options.NodeAddress, 0));
            await socket.ConnectAsync(target, deadline.Token);
            if (isTcp)
                // A reset leaves no TIME_WAIT entries behind.
                socket.LingerState = new LingerOption(true, 0);
            else
                await socket.SendAsync(new[] { Request }, deadline.Token);
            byte[] response = new byte[1];
            return await socket.ReceiveAsync(response, deadline.Token) == 1 && response[0] == Response;
        }
        catch (SocketException)
        {
            // The peer may be restoring its rules after a firewall reload.
            await Task.Delay(RetryDelay, context.Options.Time, cancellation);
            return false;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
    }

    private async Task<bool> IsPeerUpAsync(CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(5 * Timeout);
        try
        {
            await using PeerStream hello = await context.Connector.ConnectAsync(
                target.Address,
                PeerConnector.Hello,
                application: null,
                version: null,
                deadline.Token
            );
            return true;
        }
        catch (Exception error) when (error is IOException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return false;
        }
    }
}
