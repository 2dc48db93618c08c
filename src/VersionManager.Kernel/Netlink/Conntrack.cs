using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using VersionManager.Kernel.Networking;
using static VersionManager.Kernel.Netlink.NetlinkRequest;

namespace VersionManager.Kernel.Netlink;

/// <summary>
/// Deletes the kernel's entries for flows. It uses ctnetlink itself: the <c>conntrack</c> tool is not on most nodes.
/// </summary>
/// <remarks>Each flow is named whole. Kernels before 6.8 delete none by a part of what it is known by.</remarks>
internal static class Conntrack
{
    private const ushort Original = 1,
        Addresses = 1,
        Protocol = 2,
        Zone = 3;

    /// <summary>
    /// Deletes the flows that <paramref name="address"/> began, and those translated to it, so that no packet for a slot's last
    /// guest reaches its next one.
    /// </summary>
    public static void Forget(IPAddress address)
    {
        if (address.AddressFamily == AddressFamily.InterNetworkV6)
        {
            foreach (TrackedIp6Flow flow in TrackedIp6Flow.Read())
                if (flow.Source.Equals(address) || flow.Answerer.Equals(address))
                    Forget(FlowDump.Ip6, flow.Original);
            return;
        }
        uint own = Ipv4.ToUInt32(address);
        foreach (TrackedFlow flow in TrackedFlows.Read().Where(flow => flow.Source == own || flow.Answerer == own))
            Forget(flow);
    }

    /// <summary>Deletes one flow; that it has ended meanwhile is no error.</summary>
    public static void Forget(TrackedFlow flow)
    {
        const ushort source = 1,
            destination = 2,
            number = 1,
            sourcePort = 2,
            destinationPort = 3;
        byte[] tuple =
        [
            .. Attribute(
                Addresses | Nested,
                [.. Attribute(source, BigEndian(flow.Source)), .. Attribute(destination, BigEndian(flow.Destination))]
            ),
            .. Attribute(
                Protocol | Nested,
                [
                    .. Attribute(number, [flow.Protocol]),
                    .. Attribute(sourcePort, BigEndian(flow.SourcePort)),
                    .. Attribute(destinationPort, BigEndian(flow.DestinationPort)),
                ]
            ),
            .. flow.Zone == 0 ? [] : Attribute(Zone, BigEndian(flow.Zone)),
        ];
        Forget(FlowDump.Ip4, tuple);
    }

    /// <summary>Deletes the flow with the given original tuple.</summary>
    private static void Forget(byte family, byte[] tuple) =>
        _ = ConntrackSocket.Request(ConntrackSocket.Delete, ConntrackSocket.One, family, Attribute(Original | Nested, tuple));

    private static byte[] BigEndian(uint value)
    {
        byte[] bytes = new byte[4];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, value);
        return bytes;
    }

    private static byte[] BigEndian(ushort value) => [(byte)(value >> 8), (byte)value];
}
