using System.Net.Sockets;
using VersionManager.Contracts;
using VersionManager.Kernel.Netlink;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Rules;

/// <summary>
/// Connections that the host's own programs began while another program had removed the rules. The kernel tracks their SYN before
/// the guard drops it, and so would not translate a repeated SYN either.
/// </summary>
internal static class EarlierConnections
{
    /// <summary>Lets the rules route the next SYN of each such connection to these ports.</summary>
    public static void Forget(IReadOnlySet<RulePort> served)
    {
        const byte SynSent = 1;
        const uint LoopbackNetwork = 127;
        HashSet<int> ports = [.. from each in served where each.Port.Protocol == TransportProtocol.Tcp select each.Port.Port];
        HashSet<uint> own =
        [
            .. HostSockets.Addresses().Where(a => a.AddressFamily == AddressFamily.InterNetwork).Select(Ipv4.ToUInt32),
        ];
        foreach (TrackedFlow flow in TrackedFlows.Read())
        {
            bool isUntranslated = flow is { StreamState: SynSent } && flow.Answerer == flow.Destination;
            bool isLocal = own.Contains(flow.Destination) || flow.Destination >> 24 == LoopbackNetwork;
            if (isUntranslated && isLocal && ports.Contains(flow.DestinationPort))
                Conntrack.Forget(flow);
        }
    }
}
