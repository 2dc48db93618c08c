using System.Net;
using System.Net.Sockets;

namespace VersionManager.Contracts.Units;

/// <summary>With whom a unit may exchange packets: those that it allows, and all others that it does not deny.</summary>
/// <param name="Allow">Networks such as <c>10.0.0.0/8</c>.</param>
/// <param name="Deny">Likewise.</param>
public sealed record AddressFilter(IReadOnlyList<string> Allow, IReadOnlyList<string> Deny)
{
    /// <summary>Takes lists as systemctl shows them. Returns null if nothing is denied.</summary>
    /// <exception cref="FormatException">A word is not a network.</exception>
    public static AddressFilter? Of(IEnumerable<string> allow, IEnumerable<string> deny) =>
        Merge(deny) is [_, ..] denied ? new(Merge(allow), denied) : null;

    /// <summary>Whether packets from and to an address pass.</summary>
    public bool Admits(IPAddress address) => Has(Allow, address) || !Has(Deny, address);

    /// <summary>For each family with denied addresses, the condition of an nft rule that matches them.</summary>
    /// <param name="field"><c>saddr</c> or <c>daddr</c>.</param>
    public IEnumerable<string> MatchDenied(string field)
    {
        foreach (string family in (string[])["ip", "ip6"])
        {
            (string denied, string allowed) = (SetOf(Deny, family), SetOf(Allow, family));
            if (denied != "")
                yield return $"{family} {field} {{ {denied} }}" + (allowed == "" ? "" : $" {family} {field} != {{ {allowed} }}");
        }
    }

    /// <summary>Compares the lists' contents.</summary>
    public bool Equals(AddressFilter? other) =>
        other is not null && Allow.SequenceEqual(other.Allow) && Deny.SequenceEqual(other.Deny);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Allow.Count, Deny.Count);

    private static bool Has(IEnumerable<string> networks, IPAddress address) =>
        networks.Select(IPNetwork.Parse).Any(network => Contains(network, address));

    private static bool Contains(IPNetwork network, IPAddress address) =>
        network.BaseAddress.AddressFamily == address.AddressFamily && network.Contains(address);

    private static string SetOf(IEnumerable<string> networks, string family) =>
        string.Join(
            ", ",
            networks
                .Select(IPNetwork.Parse)
                .Where(network => (network.BaseAddress.AddressFamily == AddressFamily.InterNetwork) == (family == "ip"))
        );

    // nft rejects a set in which one network contains another.
    private static string[] Merge(IEnumerable<string> lists)
    {
        List<IPNetwork> kept = [];
        IEnumerable<string> words = lists.SelectMany(list => list.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        foreach (IPNetwork network in words.Select(IPNetwork.Parse).OrderBy(network => network.PrefixLength))
        {
            if (!kept.Exists(wider => Contains(wider, network.BaseAddress)))
                kept.Add(network);
        }
        return [.. kept.Select(network => $"{network}").Order(StringComparer.Ordinal)];
    }
}
