using System.Net;

namespace VersionManager.Contracts.Control;

/// <summary>The head of a shell loop over the nodes, in a node's firewall advice. A daemon behind a firewall has met no other
/// node, so it lists only itself, and the module adds the others.</summary>
public static class NodeLoop
{
    /// <summary>Omits whatever is not an address, because root runs the loop.</summary>
    public static string Over(IEnumerable<string?> addresses)
    {
        IEnumerable<IPAddress> valid = addresses
            .Select(text => IPAddress.TryParse(text, out IPAddress? address) ? address : null)
            .OfType<IPAddress>();
        return $"for node in {string.Join(" ", valid.Distinct())};";
    }

    /// <summary>Adds addresses to those loops of a warning that list only <paramref name="own"/>.</summary>
    public static string Extend(string warning, string? own, IEnumerable<string?> others) =>
        warning.Replace(Over([own]), Over(others.Prepend(own)));
}
