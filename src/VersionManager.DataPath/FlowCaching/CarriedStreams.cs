using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using VersionManager.Kernel.Bpf;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.FlowCaching;

/// <summary>The streams that the flow cache's programs carry; see <c>streams.bpf.h</c>.</summary>
internal sealed class CarriedStreams(BpfMap ways)
{
    // Of struct flow_key.
    private const int KeySourceAt = 4,
        KeyDestinationAt = 8,
        KeyPortsAt = 12;

    // Of struct stream_way.
    private const int SeenAt = 0,
        FreshUntilAt = 8,
        AnsweredAt = 28,
        EndsAt = 29,
        InterfaceAt = 32,
        PortsAt = 36,
        GuestInterfaceAt = 40,
        PeerAt = 44,
        DirectionAt = 48;

    // UNCOUNTED of paths.bpf.h, which only connections that were admitted one by one have.
    private const int Uncounted = 0x200;

    private static readonly long s_unanswered = BpfCalls.Ticks(TimeSpan.FromMinutes(2)),
        s_open = BpfCalls.Ticks(TimeSpan.FromDays(5)),
        s_halfOpen = BpfCalls.Ticks(TimeSpan.FromDays(1)),
        s_ended = BpfCalls.Ticks(TimeSpan.FromMinutes(2));

    /// <summary>Counts the open streams, and removes those that are over although no segment said so: the guest is gone, or
    /// nothing came for as long as connection tracking would wait.</summary>
    /// <returns>Their numbers, by the number of the guest's link, the peer, and whether it is a plain client, which sends to the
    /// managed port itself.</returns>
    public IReadOnlyDictionary<(int GuestLink, uint Peer, bool IsPlain), int> Count()
    {
        Dictionary<(int, uint, bool), int> open = [];
        Dictionary<int, bool> guests = [];
        List<byte[]> over = [];
        long now = BpfCalls.TicksNow();
        ways.ForEach(
            (key, way) =>
            {
                int guest = GuestOf(way),
                    ends = way[EndsAt];
                bool isAnswered = way[AnsweredAt] != 0,
                    isTowardsGuest = (BinaryPrimitives.ReadInt32LittleEndian(way[DirectionAt..]) & FlowCache.TowardsGuest) != 0;
                if (!guests.TryGetValue(guest, out bool exists))
                    guests[guest] = exists = InterfaceCalls.Exists(guest);
                long silence = now - BinaryPrimitives.ReadInt64LittleEndian(way[SeenAt..]);
                if (!exists || silence > LongestSilence(isAnswered, ends))
                    over.Add(key.ToArray());
                if (!isAnswered || ends == 2 || isTowardsGuest)
                    return;
                bool isPlain = key.Slice(KeyPortsAt, sizeof(int)).SequenceEqual(way.Slice(PortsAt, sizeof(int)));
                // Pools keep sockets that the server has closed. Connection tracking stops counting those, too.
                if (isPlain && ends == 1 && silence > s_ended)
                    return;
                (int, uint, bool) group = (guest, BinaryPrimitives.ReadUInt32BigEndian(way[PeerAt..]), isPlain);
                open[group] = open.GetValueOrDefault(group) + 1;
            }
        );
        over.ForEach(key => ways.Delete(key));
        return open;
    }

    /// <summary>Removes the streams of the guest behind an interface.</summary>
    public void End(int guestLink) => Remove(guestLink, _ => true);

    /// <summary>Removes the matching connections of the guest behind an interface, and returns them.</summary>
    public IReadOnlyCollection<CachedConnection> Remove(int guestLink, Func<CachedConnection, bool> matches)
    {
        List<(byte[] Key, CachedConnection Connection)> found = [];
        ways.ForEach(
            (key, way) =>
            {
                if (GuestOf(way) == guestLink && ConnectionOf(key, way) is var connection && matches(connection))
                    found.Add((key.ToArray(), connection));
            }
        );
        found.ForEach(entry => ways.Delete(entry.Key));
        return [.. found.Select(entry => entry.Connection).Distinct()];
    }

    /// <summary>The open connections of the guest behind an interface.</summary>
    public IReadOnlyCollection<CachedConnection> Open(int guestLink)
    {
        HashSet<CachedConnection> open = [];
        ways.ForEach(
            (key, way) =>
            {
                if (GuestOf(way) == guestLink && IsOpen(way))
                    open.Add(ConnectionOf(key, way));
            }
        );
        return open;
    }

    /// <summary>The open connection with these endpoints, as the guest sees them; null if there is none.</summary>
    public CachedConnection? FindOpen(int guestLink, IPEndPoint guest, IPEndPoint remote)
    {
        if (remote.AddressFamily != guest.AddressFamily)
            return null;
        byte[] key = KeyOf(guestLink, guest, remote);
        Span<byte> way = stackalloc byte[ways.Shape.ValueLength];
        return ways.TryLookup(key, way) && IsOpen(way) ? ConnectionOf(key, way) : null;
    }

    /// <summary>The age of a client's connection that was admitted by its own SYN; null for any other.</summary>
    public TimeSpan? AgeOf(int guestLink, CachedConnection connection)
    {
        Span<byte> way = stackalloc byte[ways.Shape.ValueLength];
        if (
            !ways.TryLookup(KeyOfResponses(guestLink, connection), way)
            || (BinaryPrimitives.ReadInt32LittleEndian(way[DirectionAt..]) & Uncounted) == 0
            || !ways.TryLookup(
                KeyOf(BinaryPrimitives.ReadInt32LittleEndian(way[InterfaceAt..]), connection.Remote, connection.Local),
                way
            )
        )
            return null;
        // A path to a guest is never renewed.
        long ticks = BpfCalls.TicksNow() - BinaryPrimitives.ReadInt64LittleEndian(way[FreshUntilAt..]);
        return FlowCache.Lifetime + TimeSpan.FromSeconds((double)ticks / BpfCalls.Ticks(TimeSpan.FromSeconds(1)));
    }

    /// <summary>Whether a connection whose segments arrive on an interface has begun and is not over.</summary>
    public bool Contains(int link, IPEndPoint from, IPEndPoint to)
    {
        Span<byte> way = stackalloc byte[ways.Shape.ValueLength];
        return from.AddressFamily == AddressFamily.InterNetwork && ways.TryLookup(KeyOf(link, from, to), way) && way[EndsAt] < 2;
    }

    /// <summary>The <c>struct flow_key</c> of the segments that a guest sends on a connection.</summary>
    public static byte[] KeyOfResponses(int guestLink, CachedConnection connection) =>
        KeyOf(
            guestLink,
            new IPEndPoint(connection.Local.Address, connection.GuestPort),
            new IPEndPoint(connection.Remote.Address, connection.SeenPort)
        );

    private static bool IsOpen(ReadOnlySpan<byte> way) => way[AnsweredAt] != 0 && way[EndsAt] < 2;

    private static byte[] KeyOf(int link, IPEndPoint from, IPEndPoint to) =>
        [
            .. BitConverter.GetBytes(link),
            .. from.Address.GetAddressBytes(),
            .. to.Address.GetAddressBytes(),
            .. BitConverter.GetBytes(IPAddress.HostToNetworkOrder(from.Port << 16 | to.Port)),
            .. BitConverter.GetBytes((int)Contracts.TransportProtocol.Tcp),
        ];

    private static CachedConnection ConnectionOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> way)
    {
        var source = new IPAddress(key.Slice(KeySourceAt, sizeof(uint)));
        var destination = new IPAddress(key.Slice(KeyDestinationAt, sizeof(uint)));
        (int From, int To) before = Ports(key[KeyPortsAt..]),
            after = Ports(way[PortsAt..]);
        return (BinaryPrimitives.ReadInt32LittleEndian(way[DirectionAt..]) & FlowCache.TowardsGuest) != 0
            ? new(new IPEndPoint(source, before.From), new IPEndPoint(destination, before.To), after.From, after.To)
            : new(new IPEndPoint(destination, after.To), new IPEndPoint(source, after.From), before.To, before.From);

        static (int, int) Ports(ReadOnlySpan<byte> both) =>
            (BinaryPrimitives.ReadUInt16BigEndian(both), BinaryPrimitives.ReadUInt16BigEndian(both[2..]));
    }

    private static int GuestOf(ReadOnlySpan<byte> way) => BinaryPrimitives.ReadInt32LittleEndian(way[GuestInterfaceAt..]);

    private static long LongestSilence(bool isAnswered, int ends) =>
        (isAnswered, ends) switch
        {
            (false, _) => s_unanswered,
            (_, 0) => s_open,
            (_, 1) => s_halfOpen,
            _ => s_ended,
        };
}
