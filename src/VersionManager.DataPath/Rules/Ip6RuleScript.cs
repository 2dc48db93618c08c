using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Wire;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Rules;

/// <summary>
/// The text of the node's nft table for IPv6. The kernel carries all of it: what a guest sends to a managed port has the label of
/// its version (<see cref="FlowLabel"/>), and what comes from a node goes to the guest of the version that its label names.
/// </summary>
/// <remarks>Connection tracking translates what guests have with hosts that are no nodes, and with programs of nodes'
/// hosts.</remarks>
internal static class Ip6RuleScript
{
    /// <summary>The table, of family ip6.</summary>
    public const string Table = "vmproxy";

    /// <summary>The table that outlives a flush of all rules, as <see cref="GuardScript"/> says.</summary>
    public const string GuardTable = "vmproxy_guard";

    /// <summary>The group to which the rules log what guests send to other hosts first.</summary>
    public const ushort LogGroup = WellKnown.OverlayPort;

    /// <summary>Bytes that the rules log of a packet which goes on (RFC 8200, section 3); of one that they drop they log
    /// all.</summary>
    public const int HeaderLength = 40;

    /// <summary>The addresses of nodes.</summary>
    public const string Nodes = "nodes";

    /// <summary>Hosts to whose managed ports guests may open flows: nodes that know this one, and hosts without a
    /// daemon.</summary>
    public const string Open = "open";

    /// <summary>The hosts that guests sent to in the last minute, of which the daemon has heard.</summary>
    public const string Heard = "heard";

    /// <summary>Hosts to which they may not.</summary>
    public const string Closed = "closed";

    /// <summary>The table with these guests. The sets keep what they hold.</summary>
    /// <param name="options">What the rules depend on.</param>
    /// <param name="host">The host's address.</param>
    /// <param name="hostRoutes">Whether the host routes for others.</param>
    /// <param name="guests">The guests that have IPv6.</param>
    /// <param name="registered">All managed ports.</param>
    public static string Full(
        NodeRuleOptions options,
        IPAddress host,
        bool hostRoutes,
        IReadOnlyList<Ip6Guest> guests,
        IReadOnlyList<ManagedPort> registered
    )
    {
        var labels = new Ip6LabelScript(host, guests, registered);
        string links = $"\"{options.GuestLinkPrefix}*\"";
        return $$"""
            table ip6 {{Table}} {}
            flush table ip6 {{Table}}
            table ip6 {{Table}} {
              # The default versions, by port and by address. A cutover changes only these elements, which is fast.
              map defaults {
                type inet_proto . inet_service : ipv6_addr
              }
              set serving {
                type ipv6_addr
              }
              set {{Nodes}} {
                type ipv6_addr
              }
              set {{Open}} {
                type ipv6_addr
                flags timeout
              }
              set {{Closed}} {
                type ipv6_addr
                flags timeout
              }
              # Whom guests sent to lately: the daemon hears of each once a minute.
              set {{Heard}} {
                type ipv6_addr
                size 65536
                flags dynamic,timeout
                timeout 1m
              }
              # What programs of other nodes' hosts send to guests, as clients: address, port, managed port.
              set plain {
                type ipv6_addr . inet_service . inet_service
                size 65536
                flags dynamic,timeout
                timeout 3m
              }
              # Active TCP connections that other nodes' guests opened: guest, managed port, node, port. They stay longer than
              # connection tracking remembers a client that had the same ports.
              set accepted {
                type ipv6_addr . inet_service . ipv6_addr . inet_service
                size 65536
                flags dynamic,timeout
                timeout 3m
              }
              {{UnversionedPackets.Declarations}}
              {{ScreenScript.Declarations(options, "ip6")}}

              # As for IPv4, a guest is not behind a router: see the divert chain there.
              chain label {
                type filter hook prerouting priority raw
                ip6 hoplimit 1 iifname {{links}} ip6 hoplimit set 2
                ip6 hoplimit 1 fib daddr type local ip6 hoplimit set 2
                iifname {{links}} ip6 daddr @{{Nodes}} goto to_node
                iifname != {{links}} ip6 daddr {{host}} jump about_guests
                iifname != {{links}} ip6 daddr {{host}} ip6 saddr @{{Nodes}} goto from_node
              }
              # What the daemon held back at first.
              chain label_held {
                type filter hook output priority raw
                meta mark {{PacketMarks.Proxy}} notrack accept
                ip6 saddr {{Ip6PrivateAddress.Range}} ip6 daddr @{{Nodes}} goto to_node
              }
              chain to_node {
                {{labels.ToNode}}
              }
              chain label_tracked {
                type filter hook prerouting priority mangle
                ct state != untracked iifname {{links}} ip6 daddr @{{Nodes}} goto to_node_tracked
              }
              chain to_node_tracked {
                {{labels.ToNodeTracked}}
              }
              chain about_guests {
                {{labels.AboutGuests}}
              }
              chain from_node {
                {{labels.FromNode}}
              }
              chain verify_label {
                {{labels.Verify}}
              }
              # Before source NAT, while the address still identifies the guest.
              chain verify {
                type filter hook postrouting priority filter
                ip6 saddr {{Ip6PrivateAddress.Range}} ip6 daddr @{{Nodes}} goto verify_label
              }
              chain leave_labelled {
                type filter hook postrouting priority srcnat
                ct state != untracked accept
                ip6 saddr != {{Ip6PrivateAddress.Range}} accept
                {{labels.Leave}}
              }

              chain arrive {
                type nat hook prerouting priority dstnat
                iifname {{links}} accept
                fib daddr type != local accept
                # A program of the host that has the port at one address keeps it there.
                socket wildcard 0 accept
                {{string.Join('\n', Screen(guests))}}
                {{CanaryScript.Rules(guests)}}
                meta l4proto { tcp, udp } dnat to meta l4proto . th dport map @defaults
              }
              chain leave_tracked {
                type nat hook postrouting priority {{GuardScript.SourceNatPriority}}
                ip6 saddr != {{Ip6PrivateAddress.Range}} accept
                {{string.Join('\n', guests.SelectMany(guest => Remap(guest, options, host)))}}
                oifname != "{{options.Uplink}}" masquerade
                snat to {{host}}
              }

              chain host {
                type filter hook input priority filter
                # Programs of the host may listen at every address, and expect no guest.
                iifname {{links}} ct state new reject
              }
              chain pass {
                type filter hook forward priority filter
                iifname {{links}} goto pass_from_guest
                oifname {{links}} goto pass_to_guest
                {{(hostRoutes ? "" : NodeRuleScript.OnlyGuests)}}
              }
              chain pass_to_guest {
                ip6 hoplimit 254 ip6 hoplimit set 255
                {{labels.ToGuest}}
                ct state { established, related, untracked } accept
                # It names a version, but was about to reach the default one.
                ip6 saddr @{{Nodes}} ct original ip6 daddr {{host}} ip6 flowlabel < {{FlowLabel.FirstOrdinary}} {{UnversionedPackets.Drop}}
                ct status dnat accept
                drop
              }
              chain pass_from_guest {
                ip6 hoplimit 254 ip6 hoplimit set 255
                meta l4proto tcp ct state established accept
                oifname {{links}} drop
                meta mark {{PacketMarks.Labelled}} accept
                ct state invalid drop
                ct state untracked tcp flags & (syn | ack) != syn accept
                {{string.Join('\n', guests.SelectMany(Pass))}}
                reject
              }
              chain pass_managed {
                ct state established accept
                ip6 daddr @{{Open}} goto pass_open
                ip6 daddr @{{Closed}} reject
                # Sent plainly, it could reach another version. The daemon finds out what the host is, and sends it on.
                log group {{LogGroup}} drop
              }
              chain pass_open {
                ip6 daddr @{{Heard}} accept
                update @{{Heard}} { ip6 daddr } log group {{LogGroup}} snaplen {{HeaderLength}} accept
              }
            }

            """;
    }

    /// <summary>The sets that name the default versions.</summary>
    public static RuleSet[] Defaults(IReadOnlyList<Ip6Guest> guests)
    {
        HashSet<Ip6Default> ports =
        [
            .. from guest in guests
            where guest.IsDefault
            from port in guest.Ports
            where !guest.HasHostListeners || port.Protocol == TransportProtocol.Udp
            select new Ip6Default(port, guest.Address),
        ];
        return
        [
            new RuleSet<Ip6Default>("defaults", ports),
            new RuleSet<RuleAddress>("serving", ports.Select(port => new RuleAddress(port.Guest)).ToHashSet()),
        ];
    }

    /// <summary>Replaces the elements of those sets.</summary>
    public static string SetDefaults(IReadOnlyList<Ip6Guest> guests) =>
        $"flush map ip6 {Table} defaults\nflush set ip6 {Table} serving\n"
        + RuleSet.Change($"ip6 {Table}", Defaults([]), Defaults(guests));

    /// <summary>The guard, replacing an earlier one in the same transaction.</summary>
    public static string Guard(NodeRuleOptions options, IReadOnlyList<Ip6Guest> guests) =>
        $$"""
            table ip6 {{GuardTable}} { flags owner; }
            delete table ip6 {{GuardTable}}
            table ip6 {{GuardTable}} {
              flags owner
              chain arrive {
                type filter hook input priority filter
                iifname "lo" accept
                # To the host's own programs: the kernel may choose any port for what they open.
                ct direction reply accept
                {{ScreenScript.IsScreened}} accept
                socket wildcard 0 accept
                {{string.Join('\n', guests.SelectMany(DropClients))}}
              }
              {{UnversionedPackets.Declarations}}
              {{GuardScript.Untranslated(options, $"ip6 saddr {Ip6PrivateAddress.Range}")}}
              chain leave {
                type filter hook postrouting priority srcnat + 1
                oifname != "{{options.GuestLinkPrefix}}*" ip6 saddr {{Ip6PrivateAddress.Range}} {{UnversionedPackets.Drop}}
              }
            }

            """;

    /// <summary>Adds an address to a set; what is there already stays.</summary>
    public static string Add(string set, IPAddress address) => $"add element ip6 {Table} {set} {{ {address} }}\n";

    /// <summary>Adds an address to a set for a while, from now on, whether it is there or not.</summary>
    public static string Renew(string set, IPAddress address, TimeSpan lifetime) =>
        Remove(set, address)
        + $"add element ip6 {Table} {set} {{ {address} timeout {RuleText.Of((int)lifetime.TotalSeconds)}s }}\n";

    /// <summary>Removes an address from a set, whether it is there or not.</summary>
    public static string Remove(string set, IPAddress address) =>
        Add(set, address) + $"delete element ip6 {Table} {set} {{ {address} }}\n";

    private static IEnumerable<string> Screen(IReadOnlyList<Ip6Guest> guests) =>
        from ports in RuleText.Match("dport", guests.SelectMany(guest => guest.ScreenedPorts).Distinct())
        select $"{ports} jump {ScreenScript.Chain}";

    private static IEnumerable<string> DropClients(Ip6Guest guest)
    {
        // A peer's guest must not reach the host's listener, which leads to the default version.
        if (guest.HasHostListeners)
            return guest.To().Select(ports => $"ip6 flowlabel {guest.Label} {ports} drop");
        return guest.IsDefault || guest.HoldsClients ? guest.To().Select(ports => $"{ports} drop") : [];
    }

    // Only the default version keeps a managed source port. Another version's packet would draw that client's traffic to it.
    private static IEnumerable<string> Remap(Ip6Guest guest, NodeRuleOptions options, IPAddress host) =>
        from ports in guest.From()
        from translation in new[] { $"oifname != \"{options.Uplink}\" masquerade to ", $"snat to [{host}]" }
        select $"ip6 saddr {guest.Address} {ports} ip6 saddr != @serving {translation}:65000-65535";

    private static IEnumerable<string> Pass(Ip6Guest guest) =>
        guest
            .To()
            .Select(ports => $"ip6 saddr {guest.Address} {ports} goto pass_managed")
            .Append($"ip6 saddr {guest.Address} accept");
}
