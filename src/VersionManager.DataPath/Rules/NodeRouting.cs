using VersionManager.Contracts;
using VersionManager.Kernel.Networking;
using VersionManager.Kernel.Tools;

namespace VersionManager.DataPath.Rules;

/// <summary>What the node's nft table needs around it: kernel settings, the daemon's address, and the route by which diverted
/// packets are delivered to this host.</summary>
internal sealed class NodeRouting(KernelSettings settings, ToolRunner tools)
{
    /// <summary>Number of the routing table that delivers diverted packets.</summary>
    public const int Table = 7077;

    private static readonly string TableNumber = RuleText.Of(Table);

    /// <summary>The kernel's settings.</summary>
    public KernelSettings Settings => settings;

    /// <summary>Puts all of it up. What is up already stays.</summary>
    /// <exception cref="ToolException">A tool refused.</exception>
    public async Task PrepareAsync(CancellationToken cancellation)
    {
        settings.Set();
        await tools.CheckAsync("ip", Address("replace"), cancellation: cancellation);
        await tools.CheckAsync(
            "ip",
            ["route", "replace", "local", "default", "dev", "lo", "table", TableNumber],
            cancellation: cancellation
        );
    }

    /// <summary>What of it is not there any more, each as operators know it; empty where all is.</summary>
    public async Task<IReadOnlyList<string>> FindDamageAsync(CancellationToken cancellation)
    {
        // Of all tables: one that holds nothing is an error to ip.
        string[] answers = await tools.AskIpAsync([IpRoute.Query, "addr show dev lo"], networkNamespace: null, cancellation);
        (string routes, string addresses) = (answers[0], answers[1]);
        List<string> damage = [.. settings.FindDamage()];
        if (!IpRoute.Parse(routes).Any(route => route is { Dst: "default", Dev: "lo" } && route.Table == TableNumber))
            damage.Add($"the local route of table {TableNumber}");
        if (!addresses.Contains($"\"{WellKnown.DaemonAddress}\"", StringComparison.Ordinal))
            damage.Add($"the address {WellKnown.DaemonAddress} of lo");
        return damage;
    }

    /// <summary>Removes route and address, and puts back the settings of before.</summary>
    public async Task RemoveAsync(CancellationToken cancellation)
    {
        await tools.RunAsync("ip", ["route", "flush", "table", TableNumber], cancellation: cancellation);
        await tools.RunAsync("ip", Address("del"), cancellation: cancellation);
        settings.Restore();
    }

    private static string[] Address(string verb) => ["addr", verb, WellKnown.DaemonAddress + "/32", "dev", "lo"];
}
