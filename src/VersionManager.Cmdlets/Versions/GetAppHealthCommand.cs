using System.Collections.Concurrent;
using System.Management.Automation;
using VersionManager.Contracts.Health;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet;

namespace VersionManager.Cmdlets;

/// <summary>Gets the health, restarts, errors, latency and memory of each version on each node.</summary>
/// <remarks>Errors and latency cover the requests through the gateway in about the last minute. Latency is in
/// milliseconds.</remarks>
/// <example>
/// <code>Get-VmNode | Get-AppHealth shop</code>
/// <para>Compares the running versions of an application.</para>
/// </example>
/// <example>
/// <code>Get-VmNode | Get-AppHealth | Where-Object Health -In Unhealthy, Down | Format-List</code>
/// <para>Shows the versions that fail, and why.</para>
/// </example>
[Cmdlet(VerbsCommon.Get, "AppHealth")]
[OutputType(typeof(AppHealth))]
public sealed class GetAppHealthCommand : VersionQueryCmdlet
{
    private readonly ConcurrentDictionary<string, bool> _running = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<string> _named = [];

    private protected override string Activity => "Getting health";

    private protected override void ProcessNode(NodeReference node)
    {
        _named.UnionWith((Application ?? []).Where(name => !WildcardPattern.ContainsWildcardCharacters(name)));
        List(node, QueryAsync, health => (health.Application, health.Version, health.Warning));
    }

    private async Task<IEnumerable<AppHealth>> QueryAsync(VmNode node, CancellationToken cancellation)
    {
        var all = await node.Client.GetAppHealthAsync(null, history: false, cancellation).ConfigureAwait(false);
        foreach (AppHealthInfo health in all)
            _running[health.Application] = true;
        return all.Select(health => new AppHealth(node.Name, health));
    }

    // No output would look like a fleet without problems.
    private protected override IEnumerable<string> Misspellings =>
        from name in _named
        where !_running.ContainsKey(name)
        let nearest = _running.IsEmpty ? null : NearestName.Find(name, [.. _running.Keys])
        select $"No node reports on '{name}'.{(nearest is null ? "" : $" Did you mean '{nearest}'?")}";
}
