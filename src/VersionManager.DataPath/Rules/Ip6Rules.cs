using System.Net;
using VersionManager.Contracts;
using VersionManager.Kernel.Tools;
using VersionManager.Storage;
using static VersionManager.DataPath.Rules.Ip6RuleScript;

namespace VersionManager.DataPath.Rules;

/// <summary>The node's kernel rules for IPv6. Changes are transactions.</summary>
/// <param name="options">What the rules depend on.</param>
/// <param name="host">The host's IPv6 address.</param>
/// <param name="tools">Runs <c>nft</c>.</param>
internal sealed class Ip6Rules(NodeRuleOptions options, IPAddress host, ToolRunner tools) : IDisposable
{
    private const string Listing = $"list table ip6 {Table}";

    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly Ip6Forwarding _forwarding = new(tools);
    private readonly PolicyRules _policy = PolicyRules.OfIp6(tools);
    private IReadOnlyList<Ip6Guest> _guests = [];
    private IReadOnlyList<ManagedPort> _registered = [];
    private string _script = "",
        _defaults = "",
        _listing = "";

    /// <summary>Has the rules know these guests. What the sets hold stays, also that of an earlier daemon.</summary>
    /// <param name="guests">The guests.</param>
    /// <param name="registered">All managed ports.</param>
    /// <param name="nodes">The known nodes.</param>
    /// <param name="cancellation">Cancels the operation.</param>
    /// <exception cref="ToolException">nft failed; the rules are as before.</exception>
    public async Task ApplyAsync(
        IReadOnlyList<Ip6Guest> guests,
        IReadOnlyList<ManagedPort> registered,
        IEnumerable<IPAddress> nodes,
        CancellationToken cancellation
    )
    {
        using SemaphoreHold held = await SemaphoreHold.EnterAsync(_turn, cancellation);
        (_guests, _registered) = (guests, registered);
        _forwarding.Set();
        string script = Script();
        if (script == _script && await TrySetDefaultsAsync(cancellation))
            return;
        if (_script.Length == 0)
        {
            await ClearAsync(cancellation);
            await _policy.EnsureAsync(cancellation);
        }
        await PutUpAsync(script, nodes, cancellation);
    }

    /// <summary>Changes the sets.</summary>
    public async Task UpdateAsync(string changes, CancellationToken cancellation)
    {
        using SemaphoreHold held = await SemaphoreHold.EnterAsync(_turn, cancellation);
        await tools.Nft.CheckAsync(changes, cancellation: cancellation);
    }

    /// <summary>Reads the rules back, and puts back what another program removed or changed.</summary>
    /// <returns>Whether there was something.</returns>
    public async Task<bool> RepairAsync(IEnumerable<IPAddress> nodes, CancellationToken cancellation)
    {
        using SemaphoreHold held = await SemaphoreHold.EnterAsync(_turn, cancellation);
        if (_script.Length == 0)
            return false;
        _forwarding.Set();
        string script = Script();
        ToolResult listed = await tools.Nft.RunAsync(Listing, NftFormat.WithoutElements, cancellation);
        bool damaged = listed.Output != _listing || !await HasDefaultsAsync(cancellation);
        if (damaged || script != _script)
            await PutUpAsync(script, nodes, cancellation);
        await _policy.EnsureAsync(cancellation);
        return damaged;
    }

    /// <summary>Removes the rules of any daemon, and turns off the forwarding that came with them; that there are none is no
    /// error.</summary>
    public async Task RemoveAsync(CancellationToken cancellation)
    {
        if (!(await tools.Nft.RunAsync(Listing, NftFormat.WithoutElements, cancellation)).Succeeded)
            return;
        await tools.Nft.CheckAsync($"delete table ip6 {Table}", cancellation: cancellation);
        await tools.Nft.RunAsync($"delete table ip6 {GuardTable}", cancellation: cancellation);
        await _policy.RemoveAsync(cancellation);
        _forwarding.Restore();
    }

    /// <inheritdoc/>
    public void Dispose() => _turn.Dispose();

    /// <summary>Removes an earlier daemon's table if the host had another address: the other nodes know this one by that.
    /// Otherwise only what that daemon heard of: this one must hear of it, too, to agree with those nodes.</summary>
    private async Task ClearAsync(CancellationToken cancellation)
    {
        ToolResult earlier = await tools.Nft.RunAsync(Listing, NftFormat.WithoutElements, cancellation);
        if (!earlier.Succeeded)
            return;
        bool isSameHost = earlier.Output.Contains($"snat to {host}\n", StringComparison.Ordinal);
        await tools.Nft.CheckAsync(
            isSameHost ? $"flush set ip6 {Table} {Heard}" : $"delete table ip6 {Table}",
            cancellation: cancellation
        );
    }

    private string Script() => Full(options, host, _forwarding.HostRoutes, _guests, _registered) + Guard(options, _guests);

    // Fails if another program has just removed the table.
    private async Task<bool> TrySetDefaultsAsync(CancellationToken cancellation)
    {
        string defaults = SetDefaults(_guests);
        if (defaults != _defaults && !(await tools.Nft.RunAsync(defaults, cancellation: cancellation)).Succeeded)
            return false;
        _defaults = defaults;
        return true;
    }

    private async Task<bool> HasDefaultsAsync(CancellationToken cancellation)
    {
        RuleSet map = Defaults(_guests)[0];
        ToolResult listed = await tools.Nft.RunAsync($"list map ip6 {Table} {map.Name}", NftFormat.Json, cancellation);
        return listed.Succeeded && ListedElements.Parse(listed.Output)[map.Name].SetEquals(map.Elements);
    }

    private async Task PutUpAsync(string script, IEnumerable<IPAddress> nodes, CancellationToken cancellation)
    {
        await tools.Nft.CheckAsync(
            script + string.Concat(nodes.Select(node => Add(Nodes, node))) + SetDefaults(_guests),
            cancellation: cancellation
        );
        (_script, _defaults) = (script, SetDefaults(_guests));
        _listing = await tools.Nft.CheckAsync(Listing, NftFormat.WithoutElements, cancellation);
    }
}
