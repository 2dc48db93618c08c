using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Firewalls;

namespace VersionManager.DataPath.Rules;

/// <summary>
/// A table of another firewall, as <c>nft list table</c> prints it. The tables of a host apply one after another: what one of
/// them drops, no rule of the node's own table lets pass.
/// </summary>
/// <param name="Name">The table's family and name, such as <c>ip filter</c>.</param>
/// <param name="Listing">The printed table; empty if nft cannot list it.</param>
internal sealed record FirewallTable(string Name, string Listing)
{
    public string Family => Name.Split(' ')[0];

    public bool IsOfIp6 => Family == "ip6";

    /// <summary>Whether its input hook drops what no rule accepts.</summary>
    public bool ClosesInput => Chains().Any(chain => chain is { Hook: "input", DropsByDefault: true });

    /// <summary>What can drop a port's clients at a hook.</summary>
    public IEnumerable<Restriction> Find(ManagedPort port, string hook) =>
        from rule in Listing == "" && hook == "input" ? [new("rules that nft cannot list")] : PortFilter.Find(Listing, port, hook)
        select rule with
        {
            Text = $"{rule.Text} (nft table '{Name}')",
        };

    // Tailscale drops 100.64.0.0/10 unless it comes from the tunnel.
    public bool Drops(IPNetwork sources) =>
        Listing
            .Split('\n')
            .Any(rule =>
                rule.Contains($"ip saddr {sources} ", StringComparison.Ordinal)
                && rule.EndsWith(" drop", StringComparison.Ordinal)
            );

    public bool Has(string text) => Listing.Contains(text, StringComparison.Ordinal);

    /// <summary>The listing without the other hook's base chains.</summary>
    public string ListingFor(string hook) =>
        Chains().Where(chain => chain.Hook != hook).Aggregate(Listing, (text, chain) => text.Replace(ListingOf(chain.Name), ""));

    public string ListingOf(string chain)
    {
        string from = Listing[Listing.IndexOf($"chain {chain} ", StringComparison.Ordinal)..];
        return from[..from.IndexOf("\n\t}", StringComparison.Ordinal)];
    }

    /// <summary>The chains at the hooks that guests' packets pass, and whether each drops what no rule accepts.</summary>
    public IEnumerable<(string Name, string Hook, bool DropsByDefault)> Chains()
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
