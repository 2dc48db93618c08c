using System.Net;
using System.Net.Sockets;
using VersionManager.Contracts;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Rules;

/// <summary>The text of the nft table that holds new clients and blocks the requests of draining connections.</summary>
/// <remarks>It only makes clients wait: without it, no rule leads them to a version that is not the default either. Packets are
/// logged and dropped because some kernels lack nft's <c>queue</c>.</remarks>
internal static class HoldScript
{
    /// <summary>The table's family and name.</summary>
    public const string Table = $"inet {NodeRuleScript.Table}";

    /// <summary>The set of ports of applications that hold their clients, and the set of those that are paused now.</summary>
    public const string Holding = "holding",
        Paused = "paused";

    /// <summary>The set of paused ports at which a service of the host is stopping or starting.</summary>
    public const string Shared = "shared";

    /// <summary>The group to which held packets are logged.</summary>
    public const ushort LogGroup = Ip6RuleScript.LogGroup + 1;

    /// <summary>Removes the table, if it exists.</summary>
    public const string None = $"table {Table} {{}}\ndelete table {Table}\n";

    private const string Syn = "tcp flags & (syn | ack) == syn",
        Port = "meta l4proto . th dport";

    /// <summary>The table with empty sets, replacing an earlier one in the same transaction.</summary>
    public static string Full(NodeRuleOptions options) =>
        $$"""
            {{None}}
            table {{Table}} {
              set {{Holding}} {
                type inet_proto . inet_service
              }
              set {{Paused}} {
                type inet_proto . inet_service
              }
              set {{Shared}} {
                type inet_proto . inet_service
              }
              # The source and destination ports of such a service's connections to itself.
              set own {
                type inet_service . inet_service
                flags timeout
              }
              # Connections as the guest sees them. They expire in case the daemon dies.
              set draining4 {
                type ipv4_addr . inet_service . ipv4_addr . inet_service
                flags timeout
              }
              set draining6 {
                type ipv6_addr . inet_service . ipv6_addr . inet_service
                flags timeout
              }

              # A drop here would fail the client's send call. Untracked, the packet goes through lo to the next chain.
              chain local_clients {
                type filter hook output priority raw
                {{Port}} != @{{Paused}} accept
                fib daddr type != local accept
                {{Syn}} notrack
                meta l4proto udp notrack
              }
              # Before destination NAT, so the datagrams of existing flows wait too.
              chain arrive {
                type filter hook prerouting priority mangle + 1
                {{Port}} @{{Paused}} fib daddr type local goto hold
                {{HoldAtAdvertisedAddress(options)}}
              }
              # Packets that were on their way while the rules changed. Over IPv6 the relay listens at these ports.
              chain untranslated {
                type filter hook input priority raw
                {{ScreenScript.IsScreened}} accept
                meta nfproto ipv4 {{Port}} @{{Holding}} goto hold
              }
              chain hold {
                ct direction reply accept
                ip daddr {{WellKnown.DaemonAddress}} accept
                iifname "{{options.GuestLinkPrefix}}*" meta mark != {{PacketMarks.ToHost}} accept
                iifname "lo" tcp sport . tcp dport @own {{Port}} @{{Shared}} meta mark set {{PacketMarks.Admitted}} accept
                {{Port}} @{{Shared}} {{Syn}} log group {{LogGroup}} drop
                # A program of the host has the port at this address.
                socket wildcard 0 accept
                {{Syn}} log group {{LogGroup}} drop
                meta l4proto udp log group {{LogGroup}} drop
                # A disconnected client that missed its reset.
                meta l4proto tcp ct state new ct status & dnat == 0 reject with tcp reset
              }

              chain to_guest {
                type filter hook postrouting priority srcnat + 2
                ip saddr . tcp sport . ip daddr . tcp dport @draining4 goto block_payload
                ip6 saddr . tcp sport . ip6 daddr . tcp dport @draining6 goto block_payload
              }
              # Acknowledgments pass, since a long response needs them.
              chain block_payload {
                {{string.Join('\n', Enumerable.Range(5, 11).Select(AcceptEmpty))}}
                drop
              }
            }

            """;

    /// <summary>Lets local connections to shared ports open.</summary>
    public static string Admit(IEnumerable<(int From, int To)> ports) =>
        string.Concat(
            ports.Select(pair => $"add element {Table} own {{ {RuleText.Of(pair.From)} . {RuleText.Of(pair.To)} timeout 5s }}\n")
        );

    /// <summary>Blocks payload from clients to a guest for a while.</summary>
    public static string Block(IEnumerable<(IPEndPoint Client, IPEndPoint Guest)> connections, TimeSpan timeout) =>
        Draining("add", connections, $" timeout {RuleText.Of(timeout)}");

    /// <summary>Lets the payload pass again, whether or not the block has expired.</summary>
    public static string Unblock(IReadOnlyCollection<(IPEndPoint Client, IPEndPoint Guest)> connections) =>
        Draining("add", connections) + Draining("delete", connections);

    // Guests reach their host ports at that address too, although no interface has it.
    private static string HoldAtAdvertisedAddress(NodeRuleOptions options) =>
        options.AdvertisedAddress is { } advertised ? $"{Port} @{Paused} ip daddr {advertised} goto hold" : "";

    private static string Draining(
        string verb,
        IEnumerable<(IPEndPoint Client, IPEndPoint Guest)> connections,
        string suffix = ""
    ) =>
        string.Concat(
            from connection in connections
            let set = connection.Guest.AddressFamily == AddressFamily.InterNetwork ? "draining4" : "draining6"
            group $"{Text(connection.Client)} . {Text(connection.Guest)}{suffix}" by set into elements
            select $"{verb} element {Table} {elements.Key} {{ {string.Join(", ", elements)} }}\n"
        );

    private static string Text(IPEndPoint end) => $"{end.Address} . {RuleText.Of(end.Port)}";

    // nft cannot subtract, so each TCP header length (5 to 15 words) has its own rules.
    private static string AcceptEmpty(int words) =>
        $"ip length {20 + 4 * words} tcp doff {words} accept\nip6 length {4 * words} tcp doff {words} accept";
}
