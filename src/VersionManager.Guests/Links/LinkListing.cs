using System.Text.Json;
using VersionManager.Kernel.Networking;
using VersionManager.Kernel.Tools;

namespace VersionManager.Guests.Links;

/// <summary>What the node has of its guests' links at one moment.</summary>
/// <param name="Interfaces">Its interfaces.</param>
/// <param name="Routes">Its IPv4 routes.</param>
/// <param name="Ip6Routes">Its IPv6 routes; none where guests have no IPv6.</param>
/// <param name="Neighbours">Its permanent neighbours.</param>
/// <param name="Tables">Its links' nft tables by name, each as nft lists it; those of two families together.</param>
internal sealed record LinkListing(
    IReadOnlyList<IpInterface> Interfaces,
    IReadOnlyList<IpRoute> Routes,
    IReadOnlyList<IpRoute> Ip6Routes,
    IReadOnlyList<IpNeighbour> Neighbours,
    IReadOnlyDictionary<string, string> Tables
)
{
    /// <summary>Reads it.</summary>
    /// <param name="tools">Runs <c>ip</c> and <c>nft</c>.</param>
    /// <param name="hasIpTables">Whether links have a table of family <c>ip</c> too.</param>
    /// <param name="hasIp6">Whether guests have IPv6.</param>
    /// <param name="cancellation">Cancels the operation.</param>
    /// <exception cref="ToolException">A tool refused.</exception>
    public static async Task<LinkListing> ReadAsync(
        ToolRunner tools,
        bool hasIpTables,
        bool hasIp6,
        CancellationToken cancellation
    )
    {
        string families = hasIpTables ? "list ruleset netdev\nlist ruleset ip" : "list ruleset netdev";
        Task<string> tables = tools.Nft.CheckAsync(families, NftFormat.WithoutElements, cancellation);
        string[] answers = await tools.AskIpAsync(
            ["link show", IpRoute.Query, "neigh show nud permanent"],
            networkNamespace: null,
            cancellation
        );
        string[] ip6 = hasIp6
            ? await tools.AskIpAsync([IpRoute.Query], networkNamespace: null, cancellation, IpQueries.Ip6)
            : ["[]"];
        return new LinkListing(
            JsonSerializer.Deserialize(answers[0], KernelJson.Default.IReadOnlyListIpInterface)!,
            IpRoute.Parse(answers[1]),
            IpRoute.Parse(ip6[0]),
            JsonSerializer.Deserialize(answers[2], KernelJson.Default.IReadOnlyListIpNeighbour)!,
            Split(await tables)
        );
    }

    // Each table begins with "table FAMILY NAME {" in the first column, and ends before the next one does. Which one is the last
    // changes whenever a table is put up anew, and must make no difference.
    private static Dictionary<string, string> Split(string listing) =>
        ("\n" + listing.TrimEnd())
            .Split("\ntable ")
            .Skip(1)
            .GroupBy(table => table.Split(' ')[1], StringComparer.Ordinal)
            .ToDictionary(tables => tables.Key, string.Concat, StringComparer.Ordinal);
}
