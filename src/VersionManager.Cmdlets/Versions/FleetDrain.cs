using System.Diagnostics;
using VersionManager.Contracts.Control;
using VersionManager.Fleet;

namespace VersionManager.Cmdlets;

/// <summary>
/// Disconnects a version's clients on all nodes before any node starts its final migration. In a cluster, a write that one node
/// accepts may be stored on another, which must not have migrated yet.
/// </summary>
internal sealed class FleetDrain(string application, Version version, TimeSpan timeout, PipelineOutput output)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    // One deadline for all nodes, however many are worked on at once.
    private readonly Stopwatch _elapsed = Stopwatch.StartNew();

    /// <summary>The nodes that run a version while a newer one is their default.</summary>
    public static NodeReference[] NodesOf(VersionSurvey survey, Version version) =>
        [
            .. from answer in survey.Answers
            where
                answer.Versions.Any(known =>
                    known.Version == version && known.State is AppVersionState.Running or AppVersionState.Stopping
                )
            where answer.Versions.Any(known => known.IsDefault && known.Version > version)
            select answer.Node,
        ];

    /// <summary>Waits for clients to leave until the timeout, then disconnects the rest.</summary>
    public Task RunAsync(IEnumerable<NodeReference> nodes, int throttle, CancellationToken cancellation) =>
        FleetRunner.RunAsync(
            [.. nodes.Select(node => new[] { node })],
            throttle,
            DrainAsync,
            (_, error) =>
                output.WriteWarning($"{error.Message} The final migration may miss the last writes of this node's clients."),
            cancellation
        );

    private async Task DrainAsync(NodeReference node, CancellationToken cancellation)
    {
        VmNode target = await node.ConnectAsync(cancellation).ConfigureAwait(false);
        await target.Client.RequireAsync(Capability.ClientFence, "disconnecting clients", cancellation).ConfigureAwait(false);
        while (_elapsed.Elapsed < timeout && await CountAsync(target, cancellation).ConfigureAwait(false) is > 0 and var open)
        {
            output.Progress(node.Name, $"Open client connections: {open}");
            await Task.Delay(Interval, cancellation).ConfigureAwait(false);
        }
        await target.Client.DisconnectClientsAsync(application, version, cancellation).ConfigureAwait(false);
        output.Done(node.Name);
    }

    private async Task<long> CountAsync(VmNode node, CancellationToken cancellation) =>
        (await node.Client.GetUsageAsync(application, cancellation).ConfigureAwait(false))
            .Where(usage => usage.Version == version)
            .SelectMany(usage => usage.Users)
            .Where(user => user.Kind == UsageUserKind.Client)
            .Sum(user => user.OpenFlows ?? 0);
}
