using VersionManager.Contracts;
using VersionManager.DataPath.Routes;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Rules;

/// <summary>The text of the node's nft table.</summary>
/// <remarks>
/// One table of our own, named after the daemon: other tables of the node are neither read nor changed, and theirs still apply.
/// nft 1.0.6 wants each statement on a line of its own. nft 0.9.8 (Debian 11) lacks <c>ct status !</c>, needs <c>addr . port</c>
/// spelled out, and rejects a map from four fields to two.
/// </remarks>
internal static class NodeRuleScript
{
    /// <summary>The table, of family ip.</summary>
    public const string Table = "vmproxy";

    // Where the host's own programs look for a server of the host.
    private const string Loopback = "127.0.0.0/8";

    // Guests trust these sources, so only the chain to_loopback may give them to a packet.
    private const string TrustedSources = $"{WellKnown.LoopbackSource}, {WellKnown.CounterpartSource}";

    /// <summary>Forwarding is on for guests alone. What bridges of the host pass on between their ports may come by here,
    /// too.</summary>
    public const string OnlyGuests = """
        meta iifkind "bridge" meta oifkind "bridge" accept
        drop
        """;

    /// <summary>The whole table, replacing an earlier one in the same transaction.</summary>
    /// <param name="options">What the rules depend on.</param>
    /// <param name="hostRoutes">Whether the host routes for others, which is no business of these rules then.</param>
    /// <param name="elements">What the sets hold.</param>
    public static string Full(NodeRuleOptions options, bool hostRoutes, NodeElements elements) =>
        $$"""
            table ip {{Table}} {}
            delete table ip {{Table}}
            table ip {{Table}} {
              # Guests by private address, with the ports of their own application.
              set managed {
                type ipv4_addr . inet_proto . inet_service
                {{Initial(elements.Managed)}}
              }
              # Those of them that clients reach.
              set serving {
                type ipv4_addr . inet_proto . inet_service
                {{Initial(elements.Serving)}}
              }
              # The ports of applications that use cutovers.
              set holding {
                type inet_proto . inet_service
                {{Initial(elements.Holding)}}
              }
              # The ports without the guests: what another version sends from one leaves from elsewhere, or the answers would be
              # taken for the default version's.
              set registered {
                type inet_proto . inet_service
                {{Initial(elements.Registered)}}
              }
              # Guests that no new client may reach, even at an ephemeral port.
              set fenced {
                type ipv4_addr
                {{Initial(elements.Fenced)}}
              }
              # Guests whose releases have loopbackClients.
              set loopback {
                type ipv4_addr
                {{Initial(elements.Loopback)}}
              }
              # What programs of the host hold at one of its addresses.
              set held {
                type ipv4_addr . inet_proto . inet_service
                {{Initial(elements.Held)}}
              }
              # The ports at which the host accepts clients for a guest.
              set accepted {
                type inet_proto . inet_service
                {{Initial(elements.Accepted)}}
              }
              # The ports whose clients meet the host's input rules, and the protocols whose ephemeral ports do.
              set screened {
                type inet_proto . inet_service
                {{Initial(elements.Screened)}}
              }
              set screened_ephemeral {
                type inet_proto
                {{Initial(elements.ScreenedEphemeral)}}
              }
              # Poolers, to which the host's input rules must not apply, and shadows, which must not count as local clients.
              set forwarded {
                type ipv4_addr
                {{Initial(elements.Forwarded)}}
              }
              # Who gets what arrives without a version header.
              map defaults {
                type inet_proto . inet_service : ipv4_addr . inet_service
                {{Initial(elements.Defaults)}}
              }
              # A guest and the guest of the version that it migrates from.
              map predecessors {
                type ipv4_addr : ipv4_addr
                {{Initial(elements.Predecessors)}}
              }
              # Every address that a guest of this node may have: the rest of the range may be the host's network.
              set guests {
                type ipv4_addr
                elements = { {{GuestAddresses(options)}} }
              }
              set nodes {
                type ipv4_addr
                {{Initial(elements.Nodes.Select(node => node.ToString()))}}
              }
              set unmanaged {
                type ipv4_addr
                flags timeout
              }
              # Which guest each client came to last: the guest may have told the client of an ephemeral port.
              map clients {
                type ipv4_addr : ipv4_addr
                size 65535
                flags dynamic,timeout
                timeout 1h
              }
              # Guest, destination and port that a peer refused a moment ago.
              set refused {
                type ipv4_addr . ipv4_addr . inet_service
                flags timeout
              }
              {{OffloadRuleScript.Sets(elements.Offload)}}
              {{UnversionedPackets.Declarations}}
              {{CachedClients.Declarations}}
              {{ScreenScript.Declarations(options, "ip")}}

              # The node's routing takes one off the time to live, as if a guest were behind a router. But neighbours send 1, or
              # heed only 255 (RFC 5082).
              chain divert {
                type filter hook prerouting priority raw
                # Responses to local clients, which the flow cache cannot carry.
                ip daddr {{WellKnown.LoopbackSource}} iifname "{{options.GuestLinkPrefix}}*" ip ttl > 1 accept
                ip saddr { {{TrustedSources}} } drop
                ip ttl 1 iifname "{{options.GuestLinkPrefix}}*" ip ttl set 2
                ip ttl 1 fib daddr type local ip ttl set 2
                iifname "{{options.GuestLinkPrefix}}*" jump from_guest
              }
              chain from_guest {
                {{OffloadRuleScript.Decided}}
                # The rules of the guest's link have decided.
                meta mark {{PacketMarks.ToHost}} accept
                ip daddr { {{WellKnown.DaemonAddress}}, {{WellKnown.PredecessorAddress}}, {{TrustedSources}} } accept
                tcp flags & (syn | ack) == syn goto from_guest_open
                meta l4proto udp goto from_guest_udp
                # By the mark, which a socket that has ended does not have any more: the kernel may carry a flow with its ports by
                # now.
                meta l4proto tcp socket mark {{PacketMarks.Proxy}} meta mark set {{PacketMarks.Divert}} notrack accept
                meta l4proto icmp socket transparent 1 meta mark set {{PacketMarks.Divert}} notrack accept
              }
              chain from_guest_udp {
                {{OffloadRuleScript.Datagrams}}
                goto from_guest_uncarried
              }
              chain from_guest_uncarried {
                {{OffloadRuleScript.Answers}}
                socket transparent 1 meta mark set {{PacketMarks.Divert}} notrack accept
                {{OffloadRuleScript.DatagramsToUnmanaged}}
                ip saddr . meta l4proto . th dport @managed goto take_untracked
                {{OffloadRuleScript.DatagramsTracked}}
              }
              chain from_guest_open {
                {{OffloadRuleScript.Open}}
                ip daddr @unmanaged accept
                meta l4proto tcp ip saddr . ip daddr . tcp dport @refused reject with tcp reset
                meta l4proto tcp ip saddr . meta l4proto . th dport @managed goto take_untracked
                # Servers at ephemeral ports tell their peers of them, and register none.
                tcp dport {{EphemeralPort.Range}} meta l4proto . th dport != @registered goto take_untracked
              }
              chain take_untracked {
                meta l4proto tcp tproxy to 127.0.0.1:{{options.InterceptPort}} meta mark set {{PacketMarks.Divert}} notrack accept
                meta l4proto udp tproxy to 127.0.0.1:{{options.InterceptPort}} meta mark set {{PacketMarks.Divert}} notrack accept
                # No daemon: dropped, for plainly sent it could reach another version.
                {{UnversionedPackets.Drop}}
              }

              {{OffloadRuleScript.LateChains()}}
              # A server that speaks first, or again after long silence. Replies to headerless peers are tracked and pass.
              chain divert_late {
                type filter hook prerouting priority mangle
                # The host's own traffic leaves each chain at its first rule, if it can.
                iifname != "{{options.GuestLinkPrefix}}*" ct status confirmed accept
                meta mark {{PacketMarks.ToHost}} accept
                {{OffloadRuleScript.Late(options)}}
                iifname "{{options.GuestLinkPrefix}}*" meta l4proto udp ct state new ip daddr @nodes ip saddr . meta l4proto . th sport @managed goto take_tracked
              }
              chain take_tracked {
                {{OffloadRuleScript.Diverted}}
                meta l4proto udp tproxy to 127.0.0.1:{{options.InterceptPort}} meta mark set {{PacketMarks.Divert}} accept
                {{UnversionedPackets.Drop}}
              }
              chain untrack {
                type filter hook output priority raw
                meta mark {{PacketMarks.Proxy}} notrack accept
                {{OffloadRuleScript.DatagramsOfDaemon}}
              }

              {{OffloadRuleScript.Translate(options)}}
              chain {{CanaryScript.Chain}} {
                {{elements.Canaries}}
              }
              chain to_default {
                meta l4proto . th dport @accepted accept
                ip daddr . meta l4proto . th dport @held accept
                jump {{CanaryScript.Chain}}
                meta l4proto { tcp, udp } dnat ip addr . port to meta l4proto . th dport map @defaults
              }
              chain to_other_application {
                meta l4proto . th dport @accepted ip saddr != @forwarded return
                jump {{CanaryScript.Chain}}
                meta l4proto { tcp, udp } dnat ip addr . port to meta l4proto . th dport map @defaults
                meta l4proto . th dport @accepted drop
              }
              chain headerless {
                type nat hook prerouting priority dstnat
                # Another application's port, or one of the host's own programs.
                meta mark {{PacketMarks.ToHost}} jump to_other_application
                {{ToHostBehindNat(options)}}
                meta mark {{PacketMarks.ToHost}} accept
                iifname "{{options.GuestLinkPrefix}}*" ip daddr {{WellKnown.PredecessorAddress}} dnat to ip saddr map @predecessors
                # Nobody is there. Said at once, also by a node that has no route it could be sent to.
                iifname "{{options.GuestLinkPrefix}}*" ip daddr { {{WellKnown.PredecessorAddress}}, {{TrustedSources}} } meta l4proto tcp reject with tcp reset
                iifname "{{options.GuestLinkPrefix}}*" ip daddr { {{WellKnown.PredecessorAddress}}, {{TrustedSources}} } reject
                iifname "{{options.GuestLinkPrefix}}*" goto to_peer
                fib daddr type != local accept
                # The node is one at each of the host's addresses, and so is the application.
                ip daddr != {{options.NodeAddress}} meta l4proto { tcp, udp } th dport {{options.OverlayPort}} dnat ip to {{options.NodeAddress}}
                ip saddr @{{OffloadRuleScript.Subscribers}} jump from_peer
                meta l4proto . th dport @screened ip daddr . meta l4proto . th dport != @held jump {{ScreenScript.Chain}}
                goto to_default
              }
              # After the rules of other programs, such as those for the ports that containers publish.
              chain headerless_late {
                type nat hook prerouting priority -90
                # Not for nodes: their guests have asked for their own version there, and what comes now is for the host.
                ip saddr != @nodes tcp dport {{EphemeralPort.Range}} fib daddr type local goto to_ephemeral
              }
              chain to_ephemeral {
                meta l4proto . th dport @registered accept
                # A program of the host has the port.
                socket transparent 0 accept
                meta l4proto @screened_ephemeral jump {{ScreenScript.Chain}}
                dnat ip to ip saddr map @clients
              }
              chain native {
                type nat hook output priority -100
                fib daddr type != local accept
                ip daddr {{WellKnown.DaemonAddress}} accept
                ip daddr != { {{options.NodeAddress}}, {{Loopback}} } meta l4proto { tcp, udp } th dport {{options.OverlayPort}} dnat ip to {{options.NodeAddress}}
                goto to_default
              }
              # To the host's own programs a guest that reaches them is the host.
              chain arrive_as_host {
                type nat hook input priority 100
                meta mark {{PacketMarks.ToHost}} ip daddr {{Loopback}} snat ip to 127.0.0.1
                meta mark {{PacketMarks.ToHost}} snat ip to {{options.NodeAddress}}
              }
              chain remember {
                # Another node's kernel sends to version ports.
                meta l4proto tcp ct original proto-dst >= {{WellKnown.FirstVersionPort}} return
                ip daddr @fenced tcp dport {{EphemeralPort.Range}} ct original ip daddr != {{WellKnown.PredecessorAddress}} drop
                # An update alone keeps the guest of before.
                delete @clients { ip saddr : ip daddr }
                update @clients { ip saddr : ip daddr }
              }
              # The guest's own rules lead these sources to its loopback address.
              chain to_loopback {
                ct original ip daddr {{WellKnown.PredecessorAddress}} snat ip to {{WellKnown.CounterpartSource}}
                ct original ip daddr != {{Loopback}} return
                meta mark {{PacketMarks.ToHost}} snat ip to {{WellKnown.LoopbackSource}}
                ip saddr { {{options.NodeAddress}}, {{Loopback}} } snat ip to {{WellKnown.LoopbackSource}}
              }
              chain leave {
                type nat hook postrouting priority {{GuardScript.SourceNatPriority}}
                oifname "{{options.GuestLinkPrefix}}*" meta l4proto tcp ct status dnat jump remember
                ip daddr @loopback jump to_loopback
                # A guest takes its own address as a source for a forgery. What comes from other guests comes as from the host.
                oifname "{{options.GuestLinkPrefix}}*" meta mark {{PacketMarks.ToHost}} snat ip to {{WellKnown.DaemonAddress}}
                oifname "{{options.GuestLinkPrefix}}*" ip saddr { {{OwnAddresses(
                options
            )}} } snat ip to {{WellKnown.DaemonAddress}}
                # To a predecessor its successor is the node: the successor's own address is the predecessor's too.
                oifname "{{options.GuestLinkPrefix}}*" ct original ip daddr {{WellKnown.PredecessorAddress}} snat ip to {{WellKnown.DaemonAddress}}
                oifname "{{options.GuestLinkPrefix}}*" accept
                # Peers know the daemon by the node's address. The route to them may prefer another address of the uplink.
                oifname "{{options.Uplink}}" tcp dport {{options.OverlayPort}} meta skuid 0 snat ip to {{options.NodeAddress}}
                {{OffloadRuleScript.Leave(options)}}
                ip saddr . meta l4proto . th sport @serving snat ip to {{options.NodeAddress}}
                # By another interface as the host's own programs: hosts behind it may have no way back to the node's address.
                oifname != "{{options.Uplink}}" meta l4proto udp ip saddr . meta l4proto . th sport @managed masquerade to :65000-65535
                oifname != "{{options.Uplink}}" ip saddr @guests masquerade
                ip saddr @guests meta l4proto { tcp, udp } meta l4proto . th sport @registered snat ip to {{options.NodeAddress}}:65000-65535
                ip saddr @guests snat ip to {{options.NodeAddress}}
              }

              chain pass {
                type filter hook forward priority filter
                iifname "{{options.GuestLinkPrefix}}*" goto pass_from_guest
                oifname "{{options.GuestLinkPrefix}}*" goto pass_to_guest
                {{(hostRoutes ? "" : OnlyGuests)}}
              }
              chain pass_from_guest {
                ip ttl 254 ip ttl set 255
                ct original ip daddr {{WellKnown.PredecessorAddress}} goto pass_predecessor
                # From one application to another as from the host, and back.
                oifname "{{options.GuestLinkPrefix}}*" ct status dnat ct original ip daddr { {{OwnAddresses(options)}} } accept
                oifname "{{options.GuestLinkPrefix}}*" drop
                ct state { invalid, untracked } drop
                {{OffloadRuleScript.PassFromGuest}}
                # A flow whose proxy is gone: the guest is told, and opens a new one.
                meta l4proto tcp ct state new tcp flags & (syn | rst) == 0 ip saddr . meta l4proto . th dport @managed reject with tcp reset
                meta l4proto tcp ct state new tcp flags & (syn | rst) == 0 ip saddr . meta l4proto . th sport @managed reject with tcp reset
                {{OffloadRuleScript.PassUntranslated}}
                # Only daemons speak on the overlay: a guest could forge a version.
                ip daddr @nodes meta l4proto { tcp, udp } th dport {{options.OverlayPort}} reject
                ip daddr != @unmanaged goto pass_unmanaged_ports
              }
              # Neither relayed nor translated, and the host may be a node, which would deliver it to its default version.
              chain pass_unmanaged_ports {
                meta l4proto tcp ct state established accept
                ct direction reply accept
                ip saddr . meta l4proto . th dport @managed {{UnversionedPackets.Drop}}
                meta l4proto udp ct state new ip daddr @nodes ip saddr . meta l4proto . th sport @managed {{UnversionedPackets.Drop}}
                tcp flags & (syn | ack) == syn tcp dport {{EphemeralPort.Range}} meta l4proto . th dport != @registered {{UnversionedPackets.Drop}}
              }
              # Between two versions of an application, on their own account: no version header says who may speak to whom here.
              chain pass_predecessor {
                ct status dnat oifname "{{options.GuestLinkPrefix}}*" accept
                # A flow that outlived the older version goes to nobody else.
                meta l4proto tcp reject with tcp reset
                reject
              }
              {{OffloadRuleScript.PassChains}}
              chain pass_to_guest {
                ip ttl 254 ip ttl set 255
                {{OffloadRuleScript.PassToGuest}}
                ct state { established, related } accept
                {{CachedClients.Rules(options)}}
                ct status dnat accept
                drop
              }
            }

            """;

    /// <summary>The change from one set of elements to another, as one transaction; empty when there is none.</summary>
    public static string Change(NodeElements from, NodeElements to) =>
        RuleSet.Change($"ip {Table}", from.Sets(), to.Sets()) + CanaryScript.Change(Table, from.Canaries, to.Canaries);

    /// <summary>Adds to a set; what is there already stays.</summary>
    public static string Add(string set, string element) => $"add element ip {Table} {set} {{ {element} }}\n";

    /// <summary>Adds to a set for a while, from now on, whether it is there or not.</summary>
    public static string Renew(string set, string element, TimeSpan lifetime) =>
        // Older kernels leave an element's timeout as it is when it is added again.
        Remove(set, element) + Add(set, $"{element} timeout {RuleText.Of((int)lifetime.TotalSeconds)}s");

    /// <summary>Removes from a set, whether it is there or not.</summary>
    public static string Remove(string set, string element) =>
        Add(set, element) + $"delete element ip {Table} {set} {{ {element} }}\n";

    /// <summary>Every address that a guest of the node may have.</summary>
    internal static string GuestAddresses(NodeRuleOptions options) =>
        string.Join(", ", PrivateAddress.AllOf(options.NodeAddress));

    // What a guest takes for its own addresses.
    private static string OwnAddresses(NodeRuleOptions options) =>
        $"{options.NodeAddress}, {Loopback}" + (options.AdvertisedAddress is { } advertised ? $", {advertised}" : "");

    // No interface has the advertised address, and the NAT may not send packets back to their sender.
    private static string ToHostBehindNat(NodeRuleOptions options) =>
        options.AdvertisedAddress is { } advertised
            ? $"meta mark {PacketMarks.ToHost} ip daddr {advertised} dnat ip to {options.NodeAddress}"
            : "";

    internal static string Initial<T>(IReadOnlySet<T> elements)
        where T : IRuleElement => Initial(elements.Select(element => element.Text));

    private static string Initial(IEnumerable<string> elements)
    {
        string list = string.Join(", ", elements);
        return list.Length == 0 ? "" : $"elements = {{ {list} }}";
    }
}
