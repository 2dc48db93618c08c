using System.Net;
using VersionManager.Contracts;
using VersionManager.Kernel.Networking;

namespace VersionManager.Guests.Links;

/// <summary>The text of a link's nft tables, which translate between the host's address and the guest's private one.</summary>
internal static class LinkRuleScript
{
    /// <summary>The link's tables, replacing earlier ones in the same transaction.</summary>
    public static string Full(GuestLink link)
    {
        string host = Hexadecimal(link.Network.Address),
            own = Hexadecimal(link.PrivateAddress),
            translate = TranslationOf(link),
            source = $"ip saddr {link.Network.Address}";
        // All chains end in a drop: only what is translated passes.
        return $$"""
                {{None(link.Table)}}
                table netdev {{link.Table}} {
                  chain from_guest {
                    type filter hook ingress device "{{link.Name}}" priority 0; policy drop;
                    # Responses to the node's own programs need none of the rules in between.
                    ip daddr {{WellKnown.OwnNode}} ip protocol tcp {{source}} meta pkttype host {{translate}}accept
                    {{link.HostPorts.Rules(link)}}
                    {{Hairpin(link)}}
                    {{DropDenied(link)}}
                    arp saddr ip {{link.Network.Address}} arp saddr ip set {{link.PrivateAddress}} accept
                    # For the node itself; the daemon hears them before this.
                    meta pkttype { broadcast, multicast } drop
                    icmp type { destination-unreachable, time-exceeded, parameter-problem } @th,192,32 {{host}} @th,192,32 set {{own}}
                    ip saddr {{link.Network.Address}} {{translate}}accept
                    {{Ip6Link.FromGuest(link)}}
                  }
                }

                """
            + (link.TranslatesAfterRouting ? AfterRouting(link, own, host) : AtTheLink(link, own, host))
            + link.Shadow?.Table(link);
    }

    /// <summary>Removes a link's tables; that there are none is no error.</summary>
    public static string None(string table) =>
        $$"""
            table netdev {{table}} {}
            delete table netdev {{table}}
            table ip {{table}} {}
            delete table ip {{table}}

            """;

    // This also stops the responses to forwarded clients. The daemon and the predecessor stay reachable.
    private static string DropDenied(GuestLink link) =>
        link.Addresses is { } filter
            ? $"ip daddr {WellKnown.OwnNode} ip saddr {link.Network.Address} ip protocol udp {TranslationOf(link)}accept\n"
                + string.Join('\n', filter.MatchDenied("daddr").Select(denied => $"{denied} meta l4proto {{ tcp, udp }} drop"))
            : "";

    // A shadow's filter translates what it allows.
    private static string TranslationOf(GuestLink link) => link.Shadow is null ? $"ip saddr set {link.PrivateAddress} " : "";

    // What a guest sends to its node's advertised address returns to it, as from that address, and so reaches no other version.
    // Exchanging the two addresses keeps all checksums valid, also in the packet that an ICMP error quotes.
    private static string Hairpin(GuestLink link)
    {
        if (link.Network.Advertised is not { } advertised)
            return "";
        IPAddress host = link.Network.Address;
        string exchangeQuoted = $"@th,160,32 set {Hexadecimal(host)} @th,192,32 set {Hexadecimal(advertised)}",
            exchange = $"ip saddr set {advertised} ip daddr set {host}",
            sendBack = $"ether daddr set {link.HardwareAddress} meta mark set {PacketMarks.Carried} fwd to \"{link.Name}\"";
        return $$"""
            ip daddr {{advertised}} icmp type destination-unreachable {{exchangeQuoted}}
            ip saddr {{host}} ip daddr {{advertised}} {{exchange}} {{sendBack}}
            """;
    }

    private static string AtTheLink(GuestLink link, string own, string host) =>
        $$"""
            table netdev {{link.Table}} {
              chain to_guest {
                type filter hook egress device "{{link.Name}}" priority 0; policy drop;
                {{(link.IsOnlyForRoot ? "tcp flags & (syn | ack) == syn meta skuid != 0 drop" : "")}}
                ip daddr {{link.PrivateAddress}} ip protocol tcp ip daddr set {{link.Network.Address}} accept
                # From the flow cache or the hairpin, which leave the host's address as it is.
                ip daddr {{link.Network.Address}} meta mark {{PacketMarks.Carried}} accept
                icmp type { destination-unreachable, time-exceeded, parameter-problem } @th,160,32 {{own}} @th,160,32 set {{host}}
                ip daddr {{link.PrivateAddress}} ip daddr set {{link.Network.Address}} accept
                arp daddr ip {{link.PrivateAddress}} arp daddr ip set {{link.Network.Address}} accept
                {{Ip6Link.ToGuest(link)}}
                # To a group, from the daemon.
                ip protocol udp meta mark {{PacketMarks.Proxy}} accept
              }
            }

            """;

    // After every other table, for which the guest has its private address. The flow cache's packets do not come here, nor does
    // ARP: guests take answers that name the private address.
    private static string AfterRouting(GuestLink link, string own, string host) =>
        $$"""
            table ip {{link.Table}} {
              chain to_guest {
                type filter hook postrouting priority 2147483646
                oifname != "{{link.Name}}" accept
                icmp type { destination-unreachable, time-exceeded, parameter-problem } @th,160,32 {{own}} @th,160,32 set {{host}}
                ip daddr {{link.PrivateAddress}} ip daddr set {{link.Network.Address}} accept
                drop
              }
            }

            """;

    private static string Hexadecimal(IPAddress address) => "0x" + Convert.ToHexStringLower(address.GetAddressBytes());
}
