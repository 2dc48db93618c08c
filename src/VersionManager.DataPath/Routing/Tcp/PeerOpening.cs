using System.Text;
using VersionManager.Contracts;
using VersionManager.Contracts.Wire;
using VersionManager.DataPath.Routes;
using VersionManager.Kernel.Native;
using static Tmds.Linux.LibC;

namespace VersionManager.DataPath.Routing.Tcp;

/// <summary>What the header of a peer's connection asks for, and the response to it. Before the header, only the peer is
/// known.</summary>
internal readonly record struct PeerOpening(
    uint Peer,
    ushort SourcePort = 0,
    ushort Port = 0,
    string Application = "",
    ulong ApplicationId = 0,
    ulong Version = 0,
    bool IsEphemeral = false
)
{
    /// <summary>Reads a valid header, and announces the versions and tombstones that it names.</summary>
    public static PeerOpening Accept(RouterContext context, uint peer, StreamHeader header, long now)
    {
        RouteApplication? known = context.Table.ApplicationNamed(header.Application);
        string name = known?.Name ?? Encoding.UTF8.GetString(header.Application);
        ulong id = known?.Id ?? ApplicationHash.Of(name);
        context.Peers.Spoke(peer);
        context.Announcer.SeenInHeader(peer, name, id, header.MaximalVersion, header.Marks, known?.Marks ?? 0, now);
        bool isEphemeral = header.Purpose.SequenceEqual(EphemeralPort.Purpose);
        return new PeerOpening(peer, header.SourcePort, header.DestinationPort, name, id, header.SenderVersion, isEphemeral);
    }

    public StreamHeader Response(RouterContext context, StreamStatus status)
    {
        RouteApplication? application = context.Table.ApplicationOf(ApplicationId);
        return new()
        {
            Command = StreamCommand.Proxy,
            SourceAddress = context.Addresses.Own,
            AdvertisedAddress = context.Addresses.Advertised,
            DestinationAddress = Peer,
            SourcePort = Port,
            DestinationPort = SourcePort,
            SenderVersion = Version,
            MaximalVersion = application?.MaximalCode ?? VersionCode.None,
            Marks = application?.Marks ?? 0,
            Status = status,
        };
    }

    /// <summary>Sends a response that no data follows, if the socket takes it at once.</summary>
    public unsafe void Respond(RouterContext context, StreamEnd peer, StreamStatus status)
    {
        Span<byte> response = stackalloc byte[StreamHeader.MaximalLength];
        fixed (byte* bytes = response)
            if (Response(context, status).TryWrite(response, out int written))
                LibC.Send(peer.Descriptor, bytes, (nuint)written, MSG_DONTWAIT | MSG_NOSIGNAL);
    }
}
