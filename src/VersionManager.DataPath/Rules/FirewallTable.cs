using System.Net;
using VersionManager.Contracts;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Rules;

/// <summary>
/// A table of another firewall, as <c>nft list table</c> prints it. The tables of a host apply one after another: what one of
/// them drops, no rule of the node's own table lets pass.
/// </summary>
/// <param name="Name">The table's family and name, such as <c>ip filter</c>.</param>
/// <param name="Listing">The printed table.</param>
/// <param name="Guests">The range of the guests' private addresses.</param>
internal sealed record FirewallTable(string Name, string Listing, IPNetwork Guests)
{
    private const string Links = GuestLinkName.Prefix + "*",
        // As iptables, ufw and firewalld write the same.
        LinksOfIptables = GuestLinkName.Prefix + "+",
        // ufw's first chain for what comes in. It also drops what has another host's address, as guests' packets for the daemon
        // do, before the chains that 'ufw allow' fills.
        UfwBeforeInput = "ufw-before-input";

    private static readonly string OverlayPort = RuleText.Of(WellKnown.OverlayPort);

    /// <summary>Whether a table of that name is of family ip6.</summary>
    public static bool IsOfIp6(string name) => name.StartsWith("ip6 ", StringComparison.Ordinal);

    /// <summary>Which rules to add, as a sentence; null where the table drops nothing that the node needs.</summary>
    /// <remarks>It is enough for a table to name the guests' links: an operator has then decided about them.</remarks>
    public string? Advice()
    {
        string[] rules = [.. Chains().Where(chain => chain.DropsByDefault || DropsGuestRange).SelectMany(Missing)];
        if (rules.Length == 0)
            return null;
        string commands =
            Name == "inet firewalld"
                ? $"firewall-cmd --permanent --zone=trusted --add-interface={LinksOfIptables}; "
                    + $"firewall-cmd --permanent --add-port={OverlayPort}/tcp --add-port={OverlayPort}/udp; firewall-cmd --reload"
            : Has("chain ufw-") ? OfUfw("")
            : Has("chain ufw6-") ? OfUfw("6")
            : string.Join("; ", rules);
        return $"The host's firewall (nft table '{Name}') drops packets of guests or of other nodes. Let them pass: {commands}";
    }

    // A client of a guest is forwarded. Leading it through the rules of 'ufw allow' opens no more than a host's program would.
    private static string OfUfw(string family)
    {
        (string ufw, string toGuest) = ($"ufw{family}", $"-A ufw{family}-before-forward -o {LinksOfIptables} -m conntrack");
        string versionPorts = $"{RuleText.Of(WellKnown.FirstVersionPort)}:{RuleText.Of(WellKnown.LastVersionPort)}";
        string[] lines =
        [
            $":{ufw}-user-input - [0:0]",
            $"-A {ufw}-before-forward -i {LinksOfIptables} -j ACCEPT",
            $"{toGuest} --ctstate NEW -j {ufw}-user-input",
            .. family == ""
                ? new[]
                {
                    // Only for other nodes do these ports lead to a guest.
                    $"{toGuest} --ctstate DNAT --ctorigdstport {versionPorts} -j ACCEPT",
                    $"-A {UfwBeforeInput} -i {LinksOfIptables} -j ACCEPT",
                }
                : [],
        ];
        return $"sed -i '/^# End required lines/a {string.Join(@"\n", lines)}' /etc/ufw/before{family}.rules; "
            + $"ufw allow {OverlayPort}; ufw reload";
    }

    // Tailscale drops 100.64.0.0/10 unless it comes from the tunnel.
    private bool DropsGuestRange =>
        Listing
            .Split('\n')
            .Any(rule =>
                rule.Contains($"ip saddr {Guests} ", StringComparison.Ordinal) && rule.EndsWith(" drop", StringComparison.Ordinal)
            );

    private bool Has(string text) => Listing.Contains(text, StringComparison.Ordinal);

    private IEnumerable<string> Missing((string Name, string Hook, bool DropsByDefault) chain)
    {
        string decisive = chain.Hook == "input" && Has($"chain {UfwBeforeInput} ") ? ListingOf(UfwBeforeInput) : Listing;
        string[] sides =
            chain.Hook == "forward" ? ["iifname", "oifname"]
            // Over IPv6 guests send the daemon nothing.
            : IsOfIp6(Name) ? []
            : ["iifname"];
        foreach (string side in sides)
            if (
                !decisive
                    .Split('\n')
                    .Any(line =>
                        line.Contains(side, StringComparison.Ordinal) && line.Contains($"\"{Links}\"", StringComparison.Ordinal)
                    )
            )
                yield return Rule(chain.Name, $"{(side == "iifname" ? "-i" : "-o")} {LinksOfIptables}", $"{side} \"{Links}\"");
        if (chain is { Hook: "input", DropsByDefault: true } && !Has(OverlayPort))
            foreach (string protocol in new[] { "tcp", "udp" })
                yield return Rule(chain.Name, $"-p {protocol} --dport {OverlayPort}", $"{protocol} dport {OverlayPort}");
    }

    private string ListingOf(string chain)
    {
        string from = Listing[Listing.IndexOf($"chain {chain} ", StringComparison.Ordinal)..];
        return from[..from.IndexOf('}', StringComparison.Ordinal)];
    }

    private string Rule(string chain, string iptables, string nft) =>
        // iptables' own tables have these names, and its chains are in capitals.
        Name is "ip filter" or "ip6 filter"
        && chain is "FORWARD" or "INPUT"
            ? $"{(IsOfIp6(Name) ? "ip6tables" : "iptables")} -I {(chain == "FORWARD" && Has("chain DOCKER-USER") ? "DOCKER-USER" : chain)} {iptables} -j ACCEPT"
            : $"nft insert rule {Name} {chain} {nft} accept";

    /// <summary>The chains at the hooks that guests' packets pass, and whether each drops what no rule accepts.</summary>
    private IEnumerable<(string Name, string Hook, bool DropsByDefault)> Chains()
    {
        string name = "",
            hook = "",
            last = "";
        bool drops = false;
        foreach (string line in Listing.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            string[] words = line.Split(' ');
            if (words[0] == "chain")
                (name, hook, last, drops) = (words[1], "", "", false);
            else if (line.StartsWith("type filter hook ", StringComparison.Ordinal))
                (hook, drops) = (words[3], line.EndsWith("policy drop;", StringComparison.Ordinal));
            else if (line != "}")
                last = line;
            else
            {
                if (hook is "forward" or "input")
                    yield return (name, hook, drops || DropsAll(last));
                hook = "";
            }
        }
    }

    private static bool DropsAll(string rule) =>
        rule.StartsWith("counter ", StringComparison.Ordinal)
            ? DropsAll(rule["counter ".Length..])
            : rule == "drop" || rule.Split(' ')[0] == "reject";
}
