using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Rules;

/// <summary>The rules that let the host's own input rules decide about a guest's clients.</summary>
/// <remarks>A forwarded packet never meets the input hook. So a flow's first packet stays untranslated, and goes there as if a
/// program of the host had the port. If every firewall accepts it, the last chain notes the flow and logs the packet, which the
/// daemon replays. Without the daemon, the client's retransmission passes.</remarks>
internal static class ScreenScript
{
    /// <summary>The group to which accepted packets are logged.</summary>
    public const ushort LogGroup = Ip6RuleScript.LogGroup + 2;

    /// <summary>The chain that destination NAT jumps to. It returns only for a flow that has passed.</summary>
    public const string Chain = "screen";

    /// <summary>Matches a packet on its way through the input rules. The daemon's other input chains must accept it.</summary>
    public static readonly string IsScreened = $"ct mark {PacketMarks.Screened}";

    /// <summary>The set and the chains, for a table of family <c>ip</c> or <c>ip6</c>.</summary>
    public static string Declarations(NodeRuleOptions options, string family)
    {
        string address = family == "ip" ? "ipv4_addr" : "ipv6_addr",
            flow = $"{family} saddr . th sport . {family} daddr . meta l4proto . th dport";
        return $$"""
            # An element outlasts a client's first retransmission, which comes after 1 s or 3 s.
            set passed {
              type {{address}} . inet_service . {{address}} . inet_proto . inet_service
              size 262144
              flags dynamic,timeout
              timeout 4s
            }
            chain {{Chain}} {
              iifname "{{options.GuestLinkPrefix}}*" return
              {{flow}} @passed return
              ct mark set {{PacketMarks.Screened}} accept
            }
            # After the firewalls, and before connection tracking would keep the untranslated flow.
            chain after_input_rules {
              type filter hook input priority 2000000000
              {{IsScreened}} ct status & dnat == 0 goto replay
            }
            chain replay {
              add @passed { {{flow}} } log group {{LogGroup}}
              drop
            }
            """;
    }
}
