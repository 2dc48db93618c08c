using System.Net;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Rules;

/// <summary>The rules that let the flow cache carry clients' TCP connections.</summary>
/// <remarks>
/// Each connection to an application that uses cutovers is admitted by its own SYN, so the host's firewall and the hold see them
/// all. Those to other applications are often short, so one SYN admits the next ones too. That is only for the node's own private
/// subnet, where load balancers usually are.
/// </remarks>
internal static class CachedClients
{
    /// <summary>The objects that the rules use.</summary>
    public const string Declarations = """
        # Connection tracking sees nothing after the SYN, and a pause would have to delete the entries that pile up.
        ct timeout syn_only {
          protocol tcp
          l3proto ip
          policy = { syn_sent : 1 }
        }
        """;

    private static readonly IPNetwork[] s_private =
    [
        IPNetwork.Parse("10.0.0.0/8"),
        IPNetwork.Parse("172.16.0.0/12"),
        IPNetwork.Parse("192.168.0.0/16"),
    ];

    // A kernel without IPsec rejects the expression that tests for it.
    private static readonly bool s_hasIpsec = File.Exists("/proc/sys/net/core/xfrm_acq_expires");

    /// <summary>The rules for packets that are forwarded to guests; empty without the flow cache.</summary>
    /// <remarks>A packet with another program's mark may depend on policy routing, and the responses to one that came through
    /// IPsec must be encrypted. Both are left alone.</remarks>
    public static string Rules(NodeRuleOptions options)
    {
        if (options.CachedSubnet is not { } subnet)
            return "";
        string syn =
            $"tcp flags & (syn | ack) == syn iifname \"{options.Uplink}\" meta mark 0 "
            + (s_hasIpsec ? "meta secpath missing " : "")
            + "ip daddr . meta l4proto . th dport @serving";
        string single =
            $"ct state new {syn} meta l4proto . ct original proto-dst @holding "
            + $"ct timeout set \"syn_only\" meta mark set {PacketMarks.Client}";
        string next =
            $"ct status & confirmed == 0 {syn} ip saddr {subnet} meta l4proto . th dport != @holding "
            + $"meta mark set {PacketMarks.Carried}";
        return IsPrivate(subnet) ? $"{single}\n{next}" : single;
    }

    private static bool IsPrivate(IPNetwork subnet) =>
        s_private.Any(range => range.Contains(subnet.BaseAddress) && range.PrefixLength <= subnet.PrefixLength);
}
