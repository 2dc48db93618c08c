using VersionManager.Contracts;
using VersionManager.Kernel.Tools;
using static VersionManager.DataPath.Rules.HoldScript;

namespace VersionManager.DataPath.Rules;

/// <summary>Keeps the table of <see cref="HoldScript"/> in the kernel, while an application needs it. One
/// caller at a time.</summary>
internal sealed class HoldRules(NodeRuleOptions options, ToolRunner tools)
{
    private const string Listing = $"list table {Table}";

    private RuleSet[]? _sets;
    private string? _listing;

    /// <summary>Sets the ports. The first call replaces or removes an earlier daemon's table.</summary>
    /// <exception cref="ToolException">nft failed; the rules are as before.</exception>
    public async Task ApplyAsync(
        IEnumerable<ManagedPort> holding,
        IEnumerable<ManagedPort> paused,
        IEnumerable<ManagedPort> shared,
        CancellationToken cancellation
    )
    {
        RuleSet[] sets = SetsOf(holding, paused, shared);
        string change = RuleSet.Change(Table, _sets ?? SetsOf([], [], []), sets);
        if (change.Length > 0)
        {
            // The change fails if another program has just removed the table.
            if (_listing is null || !(await tools.Nft.RunAsync(change, cancellation: cancellation)).Succeeded)
                await InstallAsync(sets, cancellation);
        }
        else if (_sets is null)
            await RemoveAsync(cancellation);
        _sets = sets;
    }

    /// <summary>Restores the table if another program removed or changed it.</summary>
    /// <returns>What was restored.</returns>
    public async Task<IReadOnlyList<string>> RepairAsync(CancellationToken cancellation)
    {
        // Every packet of the host passes its chains. Removing it with the last port would lengthen that pause.
        if (_listing is not null && _sets is { } sets && !sets.Any(set => set.Elements.Any()))
        {
            await RemoveAsync(cancellation);
            _sets = sets;
        }

        if (_listing is null || _sets is null || (await ListAsync(cancellation)).Output == _listing)
            return [];
        await InstallAsync(_sets, cancellation);
        return [$"the nft table '{Table}'"];
    }

    /// <summary>Removes the table, if it exists.</summary>
    public async Task RemoveAsync(CancellationToken cancellation)
    {
        if ((await ListAsync(cancellation)).Succeeded)
            await tools.Nft.CheckAsync(None, cancellation: cancellation);
        (_sets, _listing) = (null, null);
    }

    private static RuleSet[] SetsOf(
        IEnumerable<ManagedPort> holding,
        IEnumerable<ManagedPort> paused,
        IEnumerable<ManagedPort> shared
    ) =>
        [
            new RuleSet<RulePort>(HoldScript.Holding, holding.Select(port => new RulePort(port)).ToHashSet()),
            new RuleSet<RulePort>(HoldScript.Paused, paused.Select(port => new RulePort(port)).ToHashSet()),
            new RuleSet<RulePort>(HoldScript.Shared, shared.Select(port => new RulePort(port)).ToHashSet()),
        ];

    private async Task InstallAsync(RuleSet[] sets, CancellationToken cancellation)
    {
        await tools.Nft.CheckAsync(Full(options) + RuleSet.Change(Table, SetsOf([], [], []), sets), cancellation: cancellation);
        _sets = sets;
        _listing = await tools.Nft.CheckAsync(Listing, NftFormat.WithoutElements, cancellation);
    }

    private Task<ToolResult> ListAsync(CancellationToken cancellation) =>
        tools.Nft.RunAsync(Listing, NftFormat.WithoutElements, cancellation);
}
