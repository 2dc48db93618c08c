using VersionManager.Contracts;
using VersionManager.Kernel.Netlink;

namespace VersionManager.DataPath.Holding;

/// <summary>The packets of waiting clients, oldest first and limited in size and age. Not thread-safe.</summary>
internal sealed class HeldPackets(TimeProvider time)
{
    /// <summary>The memory limit of each protocol, so that a flood of datagrams does not displace connections.</summary>
    public const int MaximalBytes = 16 << 20;

    /// <summary>About what the objects around one packet take.</summary>
    public const int Overhead = 448;

    /// <summary>Longer than the last interval between a client's SYN retransmissions (64 s).</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(70);

    private readonly LinkedList<HeldPacket> _queue = new();
    private readonly Dictionary<(int Interface, ClientFlow Flow), LinkedListNode<HeldPacket>> _connections = [];
    private readonly Dictionary<TransportProtocol, int> _bytes = [];

    /// <summary>Keeps a packet; false if there is no space. A retransmitted SYN replaces the earlier one.</summary>
    public bool TryAdd(HeldPacket held)
    {
        Expire();
        (int, ClientFlow Flow) key = KeyOf(held);
        if (_connections.TryGetValue(key, out LinkedListNode<HeldPacket>? earlier))
            Remove(earlier);
        int bytes = _bytes.GetValueOrDefault(key.Flow.Protocol) + SizeOf(held);
        if (bytes > MaximalBytes)
            return false;
        _bytes[key.Flow.Protocol] = bytes;
        LinkedListNode<HeldPacket> node = _queue.AddLast(held);
        if (key.Flow.Protocol == TransportProtocol.Tcp)
            _connections[key] = node;
        return true;
    }

    /// <summary>Removes and returns the packets to all ports but the paused ones.</summary>
    public List<HeldPacket> TakeExcept(IReadOnlySet<ManagedPort> paused)
    {
        Expire();
        List<HeldPacket> taken = [];
        for (LinkedListNode<HeldPacket>? node = _queue.First, next; node is not null; node = next)
        {
            next = node.Next;
            if (paused.Contains(node.Value.Packet.Port))
                continue;
            taken.Add(node.Value);
            Remove(node);
        }
        return taken;
    }

    private static (int, ClientFlow) KeyOf(HeldPacket held) => (held.Logged.Interface, held.Packet.Flow);

    private static int SizeOf(HeldPacket held) => held.Logged.Bytes.Length + Overhead;

    private void Expire()
    {
        while (_queue.First is { } oldest && time.GetElapsedTime(oldest.Value.Arrived) > Lifetime)
            Remove(oldest);
    }

    private void Remove(LinkedListNode<HeldPacket> node)
    {
        _queue.Remove(node);
        _connections.Remove(KeyOf(node.Value));
        _bytes[node.Value.Packet.Port.Protocol] -= SizeOf(node.Value);
    }
}

/// <summary>A client's packet, with the place and timestamp of its arrival.</summary>
internal readonly record struct HeldPacket(ClientPacket Packet, LoggedPacket Logged, long Arrived);
