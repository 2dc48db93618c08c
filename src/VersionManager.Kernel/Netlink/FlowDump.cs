using System.Buffers.Binary;

namespace VersionManager.Kernel.Netlink;

/// <summary>Reads the kernel's table of flows (ctnetlink) in the calling process's network namespace.</summary>
internal static class FlowDump
{
    /// <summary>The address families whose flows are tracked.</summary>
    public const byte Ip4 = 2,
        Ip6 = 10;

    /// <summary>Takes one flow.</summary>
    /// <param name="attributes">What the kernel says of it.</param>
    public delegate void Taker(ReadOnlySpan<byte> attributes);

    /// <summary>Gives every flow of a family to <paramref name="take"/>; none where the kernel tracks none.</summary>
    public static void Read(byte family, Taker take) =>
        _ = ConntrackSocket.Request(ConntrackSocket.Get, ConntrackSocket.All, family, [], take);

    /// <summary>The content of an attribute; empty where there is none of that type.</summary>
    public static ReadOnlySpan<byte> Find(ReadOnlySpan<byte> attributes, ushort type)
    {
        const ushort typeMask = 0x3fff;
        while (attributes.Length >= 4)
        {
            int length = BinaryPrimitives.ReadUInt16LittleEndian(attributes);
            if (length < 4 || length > attributes.Length)
                break;
            if ((BinaryPrimitives.ReadUInt16LittleEndian(attributes[2..]) & typeMask) == type)
                return attributes[4..length];
            attributes = attributes[Math.Min(attributes.Length, Aligned(length))..];
        }

        return default;
    }

    /// <summary>For TCP, the tracked state (<c>enum tcp_conntrack</c>); 0 for other protocols.</summary>
    public static byte StreamState(ReadOnlySpan<byte> attributes)
    {
        const ushort protocolInfo = 4,
            tcp = 1,
            tcpState = 1;
        ReadOnlySpan<byte> state = Find(Find(Find(attributes, protocolInfo), tcp), tcpState);
        return state.IsEmpty ? (byte)0 : state[0];
    }

    private static int Aligned(int length) => (length + 3) / 4 * 4;
}
