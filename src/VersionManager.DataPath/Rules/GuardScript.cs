using VersionManager.Contracts;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Rules;

/// <summary>
/// The text of a second nft table, for moments when the first one does not act: another program removed it, or the kernel is
/// replacing it. Without the guard the host itself would answer what is meant for guests, and refuse it; what guests send would
/// leave with their private addresses. With it such packets are lost, and TCP sends them again.
/// </summary>
/// <remarks>
/// The table belongs to the daemon's netlink socket: <c>nft flush ruleset</c> of another program, as of a firewall that reloads,
/// passes it over. It ends with the daemon, whose first table stays then. Linux 5.12 and later have such tables. Linux 6.1, and
/// perhaps others, empties the maps of a table that is being removed some milliseconds before its rules end.
/// </remarks>
internal static class GuardScript
{
    /// <summary>The table, of family ip.</summary>
    public const string Table = "vmproxy_guard";

    /// <summary>The priority of the main tables' source NAT: just ahead of <see cref="Untranslated"/>.</summary>
    public const string SourceNatPriority = "srcnat - 2";

    /// <summary>The first kernel that has such tables; others may, since distributions port them back.</summary>
    public static readonly Version FirstKernel = new(5, 12);

    /// <summary>The whole table, replacing an earlier one in the same transaction.</summary>
    /// <param name="options">What the rules depend on.</param>
    /// <param name="served">The ports at which guests get what arrives for the host.</param>
    /// <param name="hasMainTable">Whether this daemon has installed its main table. That of an older daemon may translate
    /// sources after <see cref="Untranslated"/>.</param>
    public static string Full(NodeRuleOptions options, IReadOnlySet<RulePort> served, bool hasMainTable) =>
        $$"""
            table ip {{Table}} { flags owner; }
            delete table ip {{Table}}
            table ip {{Table}} {
              flags owner
              set served {
                type inet_proto . inet_service
                {{NodeRuleScript.Initial(served)}}
              }
              chain arrive {
                type filter hook input priority filter
                # The socket lookups below would slow every service of the host.
                iifname != "{{options.GuestLinkPrefix}}*" meta l4proto . th dport != @served accept
                # Guests reach no loopback address but by the rules of their links, which may be gone.
                iifname "{{options.GuestLinkPrefix}}*" ip daddr 127.0.0.0/8 meta mark != {{PacketMarks.ToHost}} ct direction original drop
                # Answers to the host's own programs: the kernel may choose any port for what they open.
                ct direction reply ct original ip saddr != { {{NodeRuleScript.GuestAddresses(options)}} } accept
                socket mark {{PacketMarks.Proxy}} accept
                # What guests send to other hosts, on its way to the daemon.
                meta mark {{PacketMarks.Divert}} accept
                meta mark {{PacketMarks.Admitted}} accept
                {{ScreenScript.IsScreened}} accept
                # Of a program that holds the port at one of the host's addresses.
                socket wildcard 0 accept
                meta l4proto . th dport @served drop
              }
              {{UnversionedPackets.Declarations}}
              {{(hasMainTable ? Untranslated(options, $"ip saddr {{ {NodeRuleScript.GuestAddresses(options)} }}") : "")}}
              chain leave {
                type filter hook postrouting priority srcnat + 1
                ip saddr != {{PrivateAddress.RangeOf(options.NodeAddress)}} accept
                oifname != "{{options.GuestLinkPrefix}}*" ip saddr { {{NodeRuleScript.GuestAddresses(
                options
            )}} } {{UnversionedPackets.Drop}}
              }
            }

            """;

    /// <summary>Changes the served ports of an existing table.</summary>
    public static string Change(IReadOnlySet<RulePort> from, IReadOnlySet<RulePort> to) =>
        new RuleSet<RulePort>("served", from).ChangeTo(new RuleSet<RulePort>("served", to), $"ip {Table}");

    /// <summary>The chain that drops a guest's new flow if the main table did not translate its source. Another program's
    /// masquerading would otherwise send it to the peer as a client's. The kernel stops at the first NAT chain that
    /// translates.</summary>
    /// <param name="options">What the rules depend on.</param>
    /// <param name="fromGuest">Matches the private addresses of guests.</param>
    public static string Untranslated(NodeRuleOptions options, string fromGuest) =>
        $$"""
            chain untranslated {
              type nat hook postrouting priority srcnat - 1
              oifname != "{{options.GuestLinkPrefix}}*" {{fromGuest}} {{UnversionedPackets.Drop}}
            }
            """;
}
