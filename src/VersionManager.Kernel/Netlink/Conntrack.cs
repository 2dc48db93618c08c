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
        var from = new IPEndPoint(Ipv4.ToAddress(flow.Source), flow.SourcePort);
        var to = new IPEndPoint(Ipv4.ToAddress(flow.Destination), flow.DestinationPort);
        byte[] zone = flow.Zone == 0 ? [] : Attribute(Zone, [(byte)(flow.Zone >> 8), (byte)flow.Zone]);
        Forget(FlowDump.Ip4, [.. ConntrackEntry.KeyOf(flow.Protocol, from, to), .. zone]);
    }

    /// <summary>Deletes the flow with the given original tuple.</summary>
    private static void Forget(byte family, byte[] tuple) =>
        _ = ConntrackSocket.Request(ConntrackSocket.Delete, ConntrackSocket.One, family, Attribute(Original | Nested, tuple));
}
