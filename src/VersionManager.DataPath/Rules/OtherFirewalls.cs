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
        List<(string Name, string? Listing)> tables = await ListAsync(["-n"], cancellation);
        IPNetwork guests = PrivateAddress.RangeOf(node);
        return [.. tables.Select(table => new FirewallTable(table.Name, table.Listing ?? "", guests).Advice()).OfType<string>()];
    }

    /// <summary>The rules at the input hook that restrict ports, and so would not apply to a guest's forwarded clients.</summary>
    /// <exception cref="ToolException">nft failed.</exception>
    public async Task<List<BypassedRules>> FindBypassedAsync(IEnumerable<ManagedPort> ports, CancellationToken cancellation)
    {
        List<(string Name, string? Listing)> tables = await ListAsync([], cancellation);
        return
        [
            .. from port in ports
            let rules = tables
                .SelectMany(table =>
                    (
                        table.Listing is null
                            ? [new("rules that nft cannot list")]
                            : PortFilter.Find(table.Listing, port, "input")
                    ).Select(rule => $"{rule.Text} (nft table '{table.Name}')")
                )
                .ToArray()
            where rules.Length > 0
            let forward = tables
                .Where(table => !FirewallTable.IsOfIp6(table.Name))
                .SelectMany(table => PortFilter.Find(table.Listing ?? "", port, "forward"))
            select new BypassedRules(port, rules, forward.Any(rule => !rule.IsGeneral)),
        ];
    }

    /// <summary>The rules at the forward hook that restrict ports in a way that the input hook does not.</summary>
    /// <exception cref="ToolException">nft failed.</exception>
    public async Task<string[]> FindForwardOnlyAsync(IEnumerable<ManagedPort> ports, CancellationToken cancellation)
    {
        List<(string Name, string? Listing)> tables = await ListAsync([], cancellation);
        return
        [
            .. from port in ports
            let input = RulesAt("input", port).ToArray()
            from rule in RulesAt("forward", port).Except(input)
            where input is [] || rule.Contains("dport", StringComparison.Ordinal)
            select rule,
        ];

        IEnumerable<string> RulesAt(string hook, ManagedPort port) =>
            from table in tables
            from rule in PortFilter.Find(table.Listing ?? "", port, hook)
            where !rule.IsGeneral
            select $"{rule.Text} (nft table '{table.Name}')";
    }

    // A table has no listing if nft fails, as it does if the table has just been removed.
    private async Task<List<(string Name, string? Listing)>> ListAsync(string[] options, CancellationToken cancellation)
    {
        string chains = await tools.CheckAsync("nft", ["-j", "list", "chains"], cancellation: cancellation);
        List<(string, string?)> tables = [];
        foreach (string table in TablesOf(chains))
        {
            ToolResult listed = await tools.RunAsync(
                "nft",
                ["-s", "-t", .. options, "list", "table", .. table.Split(' ')],
                cancellation: cancellation
            );
            tables.Add((table, listed.Succeeded ? listed.Output : null));
        }
        return tables;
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

/// <summary>The input rules that restrict a port, and whether the forward hook restricts it too.</summary>
internal sealed record BypassedRules(ManagedPort Port, string[] Rules, bool IsRestrictedAtForward)
{
    public override string ToString() =>
        $"{Port} with {string.Join(", ", Rules.Take(5))}{(Rules.Length > 5 ? $" and {Rules.Length - 5} more" : "")}";
}
