using System.Collections.Frozen;
using VersionManager.Kernel.Tools;
using VersionManager.Storage;
using static VersionManager.DataPath.Rules.NodeRuleScript;

namespace VersionManager.DataPath.Rules;

/// <summary>
/// The node's kernel rules: diverting guests' managed flows to the proxy, translating the rest, and bringing headerless arrivals
/// to default versions. One per network namespace. Changes are transactions: packets meet the rules of before or of after.
/// </summary>
/// <param name="options">What the rules depend on.</param>
/// <param name="tools">Runs <c>nft</c> and <c>ip</c>.</param>
public sealed class NodeRules(NodeRuleOptions options, ToolRunner tools) : IDisposable
{
    // Without elements: those of sets that traffic fills change all the time.
    private const string Listing = $"list table ip {Table}";

    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly NodeRouting _routing = new(new KernelSettings(tools, options.SettingsRecord), tools);
    private readonly PolicyRules _policy = PolicyRules.OfIp4(tools, options.NodeAddress);
    private NodeElements? _current;
    private IReadOnlySet<RulePort> _guarded = FrozenSet<RulePort>.Empty;
    private string _listing = "";
    private bool _hostRoutes;

    /// <summary>Warns of a routing rule that may take packets away from the daemon and its guests.</summary>
    internal IEnumerable<string> Obstacles =>
        _policy.IsOvertaken
            ?
            [
                "Another program has a routing rule of priority 0 (see 'ip rule'), which may capture the packets of guests. "
                    + "Give it a priority of 3 or more.",
            ]
            : [];

    /// <summary>Puts everything up, in place of what an earlier daemon left, or changes what differs; and <paramref name="also"/>
    /// with it.</summary>
    internal async Task ApplyAsync(
        NodeElements elements,
        CancellationToken cancellation,
        IReadOnlyCollection<RuleChange>? also = null
    )
    {
        using SemaphoreHold held = await SemaphoreHold.EnterAsync(_turn, cancellation);
        IReadOnlySet<RulePort> served = elements.Served;
        string? change = _current is { } current ? Change(current, elements) + ScriptOf(also ?? []) : null;
        if (change is null || served.SetEquals(_guarded) || !await TryChangeWithGuardAsync(change, served, cancellation))
        {
            // A port that guests serve is guarded all the time.
            if (!served.IsSubsetOf(_guarded))
                await GuardAsync(served.Union(_guarded).ToHashSet(), cancellation);
            if (change is not null)
                await TransactAsync(change, cancellation);
            else
            {
                await _routing.PrepareAsync(cancellation);
                await _policy.EnsureAsync(cancellation);
                await PutUpTableAsync(elements, also ?? [], cancellation);
            }
            if (change is null || !served.SetEquals(_guarded))
                await GuardAsync(served, cancellation);
        }
        NodeElements? before = _current;
        _current = elements;
        if (before is not null && before.Canaries != elements.Canaries)
            _listing = await tools.Nft.CheckAsync(Listing, NftFormat.WithoutElements, cancellation);
        EarlierDatagrams.Forget(elements.Defaults.Except(before?.Defaults ?? FrozenSet<DefaultGuest>.Empty));
    }

    /// <summary>Makes changes of the sets that traffic and agreements fill, in their order, as one transaction.</summary>
    internal async Task UpdateAsync(IReadOnlyCollection<RuleChange> changes, CancellationToken cancellation)
    {
        using SemaphoreHold held = await SemaphoreHold.EnterAsync(_turn, cancellation);
        await TransactAsync(ScriptOf(changes), cancellation);
    }

    /// <summary>Reads the rules back, and puts back what another program removed or changed. Flows that the kernel carries go
    /// on.</summary>
    /// <param name="live">What the sets that traffic and agreements fill shall hold, where the table must be put up anew.</param>
    /// <param name="thorough">Reads the elements of the other sets too, which costs more the more flows are carried.</param>
    /// <param name="cancellation">Cancels the operation.</param>
    /// <returns>What was put back, each as operators know it; empty where all was well.</returns>
    internal async Task<IReadOnlyList<string>> RepairAsync(
        Func<IReadOnlyCollection<RuleChange>> live,
        bool thorough,
        CancellationToken cancellation
    )
    {
        using SemaphoreHold held = await SemaphoreHold.EnterAsync(_turn, cancellation);
        if (_current is not { } current)
            return [];
        if (!await IsGuardUpAsync(cancellation))
            await GuardAsync(_guarded, cancellation);
        // The table first: until it is back, the host itself answers what is meant for guests, and refuses it. What is
        // diverted without the routing rule is dropped.
        List<string> damage = [.. await FindDamageAsync(current, thorough, cancellation)];
        if (damage.Count > 0)
        {
            await PutUpTableAsync(current, live(), cancellation);
            // Kernels before 5.12 let datagrams through meanwhile.
            EarlierDatagrams.Forget(current.Defaults);
            EarlierConnections.Forget(current.Served);
        }
        IReadOnlyList<string> routing = await _routing.FindDamageAsync(cancellation);
        if (routing.Count > 0)
            await _routing.PrepareAsync(cancellation);
        damage.AddRange(routing);
        damage.AddRange(await _policy.EnsureAsync(cancellation));
        if (_routing.Settings.HostRoutes != _hostRoutes)
            await PutUpTableAsync(current, live(), cancellation);
        return damage;
    }

    /// <summary>The counters of a set, such as <see cref="OffloadRuleScript.Usage"/>.</summary>
    internal async Task<IReadOnlyList<RuleCounter>> ReadCountersAsync(string set, CancellationToken cancellation) =>
        RuleCounter.Parse(await tools.Nft.CheckAsync($"list set ip {Table} {set}", NftFormat.Json, cancellation));

    /// <summary>Removes the rules, the route and the daemon's address, and puts back the kernel's settings.</summary>
    /// <exception cref="ToolException">nft failed; the rules stay.</exception>
    public async Task RemoveAsync(CancellationToken cancellation)
    {
        using SemaphoreHold held = await SemaphoreHold.EnterAsync(_turn, cancellation);
        await TransactAsync($"table ip {Table} {{}}\ndelete table ip {Table}\n", cancellation);
        await tools.Nft.RunAsync($"delete table ip {GuardScript.Table}", cancellation: cancellation);
        _current = null;
        await _policy.RemoveAsync(cancellation);
        await _routing.RemoveAsync(cancellation);
    }

    /// <inheritdoc/>
    public void Dispose() => _turn.Dispose();

    private static string ScriptOf(IEnumerable<RuleChange> changes) => string.Concat(changes.Select(change => change.Script));

    private async Task PutUpTableAsync(
        NodeElements elements,
        IReadOnlyCollection<RuleChange> also,
        CancellationToken cancellation
    )
    {
        _hostRoutes = _routing.Settings.HostRoutes;
        await TransactAsync(Full(options, _hostRoutes, elements) + ScriptOf(also), cancellation);
        _listing = await tools.Nft.CheckAsync(Listing, NftFormat.WithoutElements, cancellation);
    }

    private async Task<bool> IsGuardUpAsync(CancellationToken cancellation)
    {
        try
        {
            return (await tools.Nft.RunAsync($"list table ip {GuardScript.Table}", cancellation: cancellation)).Succeeded;
        }
        catch (ToolException)
        {
            // The process that runs nft's commands has ended, and the guard with it. The next command starts another.
            return false;
        }
    }

    // Each transaction adds milliseconds to a pause. Replacing the guard's table would also look like damage, and the daemon
    // would check all its rules while clients wait.
    private async Task<bool> TryChangeWithGuardAsync(string change, IReadOnlySet<RulePort> served, CancellationToken cancellation)
    {
        if (!(await tools.Nft.RunAsync(GuardScript.Change(_guarded, served) + change, cancellation: cancellation)).Succeeded)
            return false;
        _guarded = served;
        return true;
    }

    private async Task GuardAsync(IReadOnlySet<RulePort> served, CancellationToken cancellation)
    {
        ToolResult made = await tools.Nft.RunAsync(
            GuardScript.Full(options, served, hasMainTable: _listing.Length > 0),
            cancellation: cancellation
        );
        // Kernels before 5.12 cannot: there the host refuses connections for the moment between a flush and the repair.
        if (!made.Succeeded && Environment.OSVersion.Version >= GuardScript.FirstKernel)
            throw new InvalidOperationException($"The guard of the node's rules cannot be put up: {made.Error.Trim()}");
        _guarded = served;
    }

    private Task TransactAsync(string script, CancellationToken cancellation) =>
        script.Length == 0 ? Task.CompletedTask : tools.Nft.CheckAsync(script, cancellation: cancellation);

    private async Task<IEnumerable<string>> FindDamageAsync(NodeElements current, bool thorough, CancellationToken cancellation)
    {
        const int tries = 5;
        ToolResult listed = await tools.Nft.RunAsync(Listing, NftFormat.WithoutElements, cancellation);
        // nft fails without a word where another program changes rules meanwhile. Of a missing table it says so.
        for (int tried = 1; tried < tries && !listed.Succeeded && listed.Error.Length == 0; tried++)
            listed = await tools.Nft.RunAsync(Listing, NftFormat.WithoutElements, cancellation);
        if (listed.Output != _listing)
            return [$"the nft table 'ip {Table}'"];
        if (!thorough)
            return [];
        IReadOnlyDictionary<string, IReadOnlySet<string>> elements = ListedElements.Parse(
            await tools.Nft.CheckAsync(Listing, NftFormat.Json, cancellation)
        );
        return current
            .Sets()
            .Where(set => !elements[set.Name].SetEquals(set.Elements))
            .Select(set => $"the elements of '{set.Name}' in the nft table 'ip {Table}'");
    }
}
