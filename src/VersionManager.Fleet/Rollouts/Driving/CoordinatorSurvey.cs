using System.Collections.Concurrent;
using VersionManager.Contracts.Control;

namespace VersionManager.Fleet.Rollouts;

/// <summary>Checks that the nodes of a rollout share one working coordinator, or have none. Otherwise the lock would not keep
/// a second operator out.</summary>
internal sealed class CoordinatorSurvey
{
    private readonly ConcurrentDictionary<string, string> _settings = [];
    private readonly ConcurrentDictionary<string, string> _faults = [];

    public async Task AddAsync(VmNode node, CancellationToken cancellation)
    {
        if (node.Coordinator.Count == 0)
        {
            _settings[node.Name] = "none";
            return;
        }

        IReadOnlyList<CoordinatorProbe> probes = await node.Client.ProbeCoordinatorAsync(cancellation).ConfigureAwait(false);
        if (probes.FirstOrDefault(probe => probe.Fault is null) is { } working)
            _settings[node.Name] = $"etcd cluster {working.ClusterId} with prefix {node.CoordinatorPrefix}";
        else
            _faults[node.Name] = string.Join(' ', probes.Select(probe => $"{probe.Endpoint}: {probe.Fault}"));
    }

    public IEnumerable<string> Problems()
    {
        foreach ((string fault, string nodes) in Group(_faults))
            yield return $"The etcd coordinator is unavailable on {nodes}. {fault}";
        string[] settings = [.. Group(_settings).Select(group => $"{group.Text} on {group.Nodes}")];
        if (settings.Length > 1)
            yield return $"The nodes have different coordinator settings: {string.Join("; ", settings)}. See Install-VmNode.";
    }

    private static IEnumerable<(string Text, string Nodes)> Group(ConcurrentDictionary<string, string> byNode) =>
        byNode
            .OrderBy(node => node.Key, StringComparer.Ordinal)
            .GroupBy(node => node.Value, node => node.Key, (text, names) => (text, NodeNames.Of(names)));
}
