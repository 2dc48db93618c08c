using System.Net;
using System.Text.Json;
using VersionManager.Contracts;
using VersionManager.Kernel.Tools;

namespace VersionManager.DataPath.Rules;

/// <summary>Reads the rules of the host's other firewalls, and changes none: which packets pass is the operator's
/// decision.</summary>
/// <param name="tools">Runs <c>nft</c>.</param>
/// <param name="node">The node's address.</param>
/// <param name="hasIp6">Whether guests have IPv6.</param>
internal sealed class OtherFirewalls(ToolRunner tools, IPAddress node, bool hasIp6 = false)
{
    /// <summary>Which rules they lack for guests and other nodes, a sentence for each table; empty where they drop nothing that
    /// the node needs.</summary>
    /// <exception cref="ToolException">nft failed.</exception>
    public async Task<IReadOnlyList<string>> FindObstaclesAsync(CancellationToken cancellation)
    {
        string chains = await tools.CheckAsync("nft", ["-j", "list", "chains"], cancellation: cancellation);
        List<string> obstacles = [];
        foreach (string table in TablesOf(chains))
        {
            ToolResult listed = await tools.RunAsync(
                "nft",
                ["-s", "-t", "-n", "list", "table", .. table.Split(' ')],
                cancellation: cancellation
            );
            // One that has just been removed drops nothing.
            if (listed.Succeeded && new FirewallTable(table, listed.Output, PrivateAddress.RangeOf(node)).Advice() is { } advice)
                obstacles.Add(advice);
        }
        return obstacles;
    }

    private IReadOnlyList<string> TablesOf(string chains)
    {
        using JsonDocument document = JsonDocument.Parse(chains);
        return
        [
            .. document
                .RootElement.GetProperty("nftables")
                .EnumerateArray()
                .Where(item =>
                    item.TryGetProperty("chain", out JsonElement chain)
                    && chain.TryGetProperty("hook", out JsonElement hook)
                    && hook.GetString() is "forward" or "input"
                )
                .Select(item => item.GetProperty("chain"))
                .Select(chain => $"{chain.GetProperty("family").GetString()} {chain.GetProperty("table").GetString()}")
                .Where(table => table.Split(' ')[0] is "ip" or "inet" || (hasIp6 && FirewallTable.IsOfIp6(table)))
                .Where(table => table.Split(' ')[1] is not (NodeRuleScript.Table or GuardScript.Table))
                .Distinct(StringComparer.Ordinal),
        ];
    }
}
