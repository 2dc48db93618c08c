using VersionManager.Contracts;
using VersionManager.DataPath.Sockets;
using VersionManager.DataPath.Usage;

namespace VersionManager.DataPath.Routing.Tcp;

/// <summary>A client's stream over IPv6 to a managed port. It goes on over IPv4, as that of a program of this node, so that the
/// kernel brings it to the default version.</summary>
internal sealed class Ip6ClientFlow : TcpFlow
{
    private const uint Ip4Loopback = 0x7f000001;

    private readonly ManagedPort _port;

    private Ip6ClientFlow(TcpLoop loop, int port)
        : base(loop) => _port = new ManagedPort(TransportProtocol.Tcp, port);

    /// <summary>Begins a flow for a connection that was accepted.</summary>
    public static void Accept(TcpLoop loop, int descriptor, int port)
    {
        var flow = new Ip6ClientFlow(loop, port);
        flow.RestartTimeout(loop.Events.Now);
        loop.Entered(flow);
        if (!flow.Peer.Open(loop.Events, descriptor))
        {
            flow.Abort();
            return;
        }

        bool isLoopback =
            loop.Context.Table.OwnerOf(TransportProtocol.Tcp, port) is { LoopbackClients: true }
            && FlowSockets.IsAtIp6Loopback(descriptor);
        int guest = FlowSockets.StreamTo(
            isLoopback ? Ip4Loopback : loop.Context.NodeAddress,
            port,
            loop.Context.Options.PeerSilence,
            out _
        );
        if (guest < 0 || !flow.Guest.Open(loop.Events, guest))
            flow.Fail();
    }

    /// <inheritdoc/>
    public override void Tick(long now)
    {
        if (Loop.Context.Table.PausedPorts.Contains(_port))
            RestartTimeout(now);
        else if (now >= Deadline)
            Fail();
    }

    /// <inheritdoc/>
    protected override void Step(StreamEnd end)
    {
        if (Peer.Failed)
            Abort();
        else if (end == Guest && FlowSockets.TakeError(Guest.Descriptor) != 0)
            Fail();
        else if (end == Guest && Guest.Writable && IsBarred())
            Fail();
        else if (end == Guest && Guest.Writable)
            BeginRelaying();
    }

    /// <inheritdoc/>
    protected override void ReleaseOpening() { }

    // Asked last, because a client that has waited may get a version that did not run when it came.
    private bool IsBarred() => Loop.Context.Table.Ip4OnlyPorts.Contains(_port) && !FlowSockets.IsAtIp6Loopback(Peer.Descriptor);

    private void RestartTimeout(long now) => Deadline = now + (long)Loop.Context.Options.ConnectTimeout.TotalMilliseconds;

    private void Fail()
    {
        Loop.Context.Usage.Dropped(DropReason.Unreachable);
        Abort();
    }
}
