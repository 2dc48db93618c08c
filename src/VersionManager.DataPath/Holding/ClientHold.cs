using System.Collections.Frozen;
using VersionManager.Contracts;
using VersionManager.DataPath.FlowCaching;
using VersionManager.DataPath.Routes;
using VersionManager.DataPath.Routing;
using VersionManager.DataPath.Rules;

namespace VersionManager.DataPath.Holding;

/// <summary>Makes new clients wait while their application has no default version. One caller at a time.</summary>
/// <remarks>A port is paused before it loses its default version and resumed after it has the next, so no client is
/// refused.</remarks>
internal sealed class ClientHold(RouterContext context, HoldRules rules, Func<FlowCache?> cache) : IDisposable
{
    private IReadOnlySet<ManagedPort> _paused = FrozenSet<ManagedPort>.Empty;
    private WaitingClients? _waiting;

    /// <summary>Pauses the ports that a table pauses. Call this before the other rules follow the table.</summary>
    public Task PauseAsync(RouteTable table, CancellationToken cancellation)
    {
        _paused = _paused.Union(table.PausedPorts).ToHashSet();
        if (table.HoldingPorts.Count > 0)
            _waiting ??= new WaitingClients(context, cache);
        _waiting?.SetPaused(_paused);
        return rules.ApplyAsync(table.HoldingPorts.Union(_paused), _paused, table.SharedPorts, cancellation);
    }

    /// <summary>Releases the clients of all other ports. Call this after the other rules follow the table.</summary>
    public async Task ResumeAsync(RouteTable table, CancellationToken cancellation)
    {
        await rules.ApplyAsync(table.HoldingPorts, table.PausedPorts, table.SharedPorts, cancellation);
        _paused = table.PausedPorts;
        _waiting?.SetPaused(_paused);
    }

    /// <inheritdoc cref="HoldRules.RepairAsync"/>
    public Task<IReadOnlyList<string>> RepairAsync(CancellationToken cancellation)
    {
        _waiting?.SetPaused(_paused);
        return rules.RepairAsync(cancellation);
    }

    /// <inheritdoc cref="HoldRules.RemoveAsync"/>
    public Task RemoveRulesAsync(CancellationToken cancellation) => rules.RemoveAsync(cancellation);

    /// <summary>Discards the held packets. The rules stay, so TCP clients keep retransmitting.</summary>
    public void Dispose() => _waiting?.Dispose();
}
