using System.Text.RegularExpressions;
using VersionManager.Contracts.Findings;

namespace VersionManager.Contracts.Firewalls;

/// <summary>The ids that own a server's sockets.</summary>
public sealed record SocketOwner(uint User, uint Group);

/// <summary>The rules that restrict a server's connections to other hosts. A guest's do not pass the host's output
/// hook.</summary>
/// <param name="All">Names each rule, with its chain and table.</param>
/// <param name="Bypassed">Those that no prerouting rule repeats for guests.</param>
public sealed partial record OutputRules(IReadOnlyList<string> All, IReadOnlyList<string> Bypassed)
{
    private const string FromGuests = "iifname \"vg*\"";

    /// <summary>What an operator does about them. The forward hook would miss connections that the daemon relays.</summary>
    public const string Remedy = $"Repeat each at the prerouting hook for {FromGuests}; see 'Host firewalls' in the manual";

    /// <summary>What an import would change.</summary>
    public Finding[] Findings() => FirewallFindings.FirewallBypass.When(All.Count > 0, Restriction.Join(All));

    /// <summary>Reads what <c>nft -s list ruleset</c> prints.</summary>
    /// <param name="ruleset">That text.</param>
    /// <param name="owner">The server's account; null if it is unknown, so that every account's rules count.</param>
    /// <param name="hasIp6">Whether guests have IPv6. Otherwise tables of family ip6 do not count.</param>
    public static OutputRules Find(string ruleset, SocketOwner? owner, bool hasIp6)
    {
        List<(string Text, string Conditions)> found = [];
        HashSet<string> repeated = [];
        foreach (string table in ("\n" + ruleset).Split("\ntable "))
        {
            if (table.Split([' ', '\n'], 3) is not [var family, var name, var listing] || name is "vmproxy" or "vmproxy_guard")
                continue;
            if (name.StartsWith(WellKnown.UnitFilterTable, StringComparison.Ordinal))
                continue;
            if (family is not ("ip" or "inet") && !(hasIp6 && family == "ip6"))
                continue;
            listing += "\n";
            found.AddRange(
                from rule in PortFilter.FindOutgoing(listing, "output", owner)
                select ($"{rule.Text} (nft table '{family} {name}')", DestinationOf(rule))
            );
            repeated.UnionWith(
                from rule in PortFilter.FindOutgoing(listing, "prerouting", owner: null)
                where rule.Conditions.Contains(FromGuests, StringComparison.Ordinal)
                select DestinationOf(rule)
            );
        }
        return new(
            [.. found.Select(rule => rule.Text)],
            [.. found.Where(rule => !repeated.Contains(rule.Conditions)).Select(rule => rule.Text)]
        );
    }

    private static string DestinationOf(Restriction rule) => Origin().Replace(rule.Conditions, "").Trim();

    // The conditions that a prerouting rule cannot repeat.
    [GeneratedRegex(@"((meta )?sk[ug]id|[io]if(name)?|ct state) ([!<>]=? )?(\{[^}]*\}|\S+) ?")]
    private static partial Regex Origin();
}
