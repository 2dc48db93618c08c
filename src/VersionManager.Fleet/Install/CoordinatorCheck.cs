using VersionManager.Contracts.Control;

namespace VersionManager.Fleet.Install;

/// <summary>Checks a node's connections to etcd.</summary>
internal static class CoordinatorCheck
{
    /// <summary>One result for each endpoint; none if the node has no coordinator.</summary>
    public static async Task<IEnumerable<NodeCheck>> RunAsync(VmNode node, CancellationToken cancellation)
    {
        if (node.Coordinator.Count == 0)
            return [];

        IReadOnlyList<CoordinatorProbe> probes = await node
            .InstallClient.ProbeCoordinatorAsync(cancellation)
            .ConfigureAwait(false);
        return probes.Select(probe => new NodeCheck(
            node.Name,
            "Coordinator",
            Passed: probe.Fault is null,
            Required: false,
            $"{probe.Endpoint}: {probe.Fault ?? $"etcd cluster {probe.ClusterId}, prefix {node.CoordinatorPrefix}"}"
        ));
    }
}
