using VersionManager.Contracts;
using VersionManager.DataPath.Routes;

namespace VersionManager.DataPath.Tracing;

/// <summary>The traces that are on. Immutable; the relay has none of these while nothing is traced.</summary>
internal sealed class TracedGuests(GuestTrace[] traces)
{
    public IReadOnlyList<GuestTrace> All => traces;

    /// <summary>The trace of a guest; null if it has none.</summary>
    public GuestTrace? Of(RouteGuest guest)
    {
        foreach (GuestTrace trace in traces)
            if (trace.Key.Application == guest.Application && trace.Key.Version == guest.Version)
                return trace;
        return null;
    }

    /// <summary>Records a datagram between a guest and a peer, if the guest is traced.</summary>
    public void Record(RouteGuest guest, ushort guestPort, uint peer, ushort peerPort, bool isOutput, ReadOnlySpan<byte> bytes) =>
        Of(guest)?.Record(new FlowKey(TransportProtocol.Udp, peer, guestPort, peerPort), isOutput, bytes);
}
