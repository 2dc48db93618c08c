using System.Diagnostics;
using VersionManager.Contracts.Control;

namespace VersionManager.Fleet.Stopping;

/// <summary>
/// Disconnects a version's clients on all nodes before any node starts its final migration. In a cluster, a write that one node
/// accepts may be stored on another, which must not have migrated yet.
/// </summary>
internal sealed class FleetDrain(string application, Version version, TimeSpan timeout, FleetWork work)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    // One deadline for all nodes, however many are worked on at once.
    private readonly Stopwatch _elapsed = Stopwatch.StartNew();

    /// <summary>What the warning says about a node that fails.</summary>
    public string Consequence { get; init; } = "The final migration may miss the last writes of this node's clients.";

    /// <summary>The nodes that run a version while a newer one is their default.</summary>
    public static NodeReference[] NodesOf(TrafficSurvey survey, Version version) =>
        [
            .. from node in survey.Nodes
            where node.MayServe(version) && node.StateOf(version) is AppVersionState.Running or AppVersionState.Stopping
            where node.Versions.Any(known => known.IsDefault && known.Version > version)
            select node.Node,
        ];

    /// <summary>Waits for clients to leave until the timeout, then disconnects the rest.</summary>
    public Task RunAsync(IEnumerable<NodeReference> nodes) =>
        work.OnEachAsync(nodes, DrainAsync, (_, error) => work.Output.WriteWarning($"{error.Message} {Consequence}"));

    private async Task DrainAsync(VmNode node)
    {
        while (_elapsed.Elapsed < timeout && await CountAsync(node).ConfigureAwait(false) is > 0 and var open)
        {
            work.Output.Progress(node.Name, $"Open client connections: {open}");
            await Task.Delay(Interval, work.Cancellation).ConfigureAwait(false);
        }
        await node.Client.DisconnectClientsAsync(application, version, work.Cancellation).ConfigureAwait(false);
        work.Output.Done(node.Name);
    }

    private async Task<long> CountAsync(VmNode node) =>
        (await node.Client.GetUsageAsync(application, work.Cancellation).ConfigureAwait(false))
            .Where(usage => usage.Version == version)
            .SelectMany(usage => usage.Users)
            .Where(user => user.Kind == UsageUserKind.Client)
            .Sum(user => user.OpenFlows ?? 0);
}
