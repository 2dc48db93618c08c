using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet.Building;

namespace VersionManager.Fleet.Deployments;

/// <summary>Makes a deployment file's migrate hook run once, unless the file or the nodes rule that out.</summary>
internal static class MigrationDefault
{
    private enum Support
    {
        Full,
        OldDaemon,

        /// <summary>The node has this version with a hook for each node, and would see another release.</summary>
        OldRelease,
    }

    public static async Task<ReleaseRequest> ApplyAsync(
        ReleaseRequest request,
        IReadOnlyList<NodeReference> nodes,
        FleetWork work
    )
    {
        if (request is not { MigrationStart: null, Strategy: ReleaseStrategy.Single, Hooks.Migrate: not null })
            return request;
        var survey = await work.AskAsync(nodes, (node, timeout) => AskAsync(node, request, timeout)).ConfigureAwait(false);
        ILookup<Support, NodeReference> found = survey.Responses.ToLookup(response => response.Value, response => response.Node);
        if (found.Contains(Support.OldRelease))
            return request;
        if (!found.Contains(Support.OldDaemon))
            return request with { PrefersMigrationOnce = true };
        work.Output.WriteWarning(
            $"The daemons of {NodeNames.Of(found[Support.OldDaemon])} are too old to migrate once, so every node runs the "
                + "migrate hook, possibly at the same time. Upgrade them with Install-VmNode."
        );
        return request;
    }

    private static async Task<Support> AskAsync(VmNode node, ReleaseRequest request, CancellationToken cancellation)
    {
        AppVersionInfo? known = await node
            .Client.FindVersionAsync(request.Application, request.Version, cancellation)
            .ConfigureAwait(false);
        if (
            known
            is { State: AppVersionState.Running }
                or { HasServed: true, State: not (AppVersionState.Withdrawn or AppVersionState.Stopping) }
        )
        {
            byte[] manifest = await node
                .Client.GetManifestAsync(request.Application, request.Version, cancellation)
                .ConfigureAwait(false);
            return ReleaseManifestReader.Read(manifest).MigratesOnce() ? Support.Full : Support.OldRelease;
        }
        NodeCapabilities capabilities = await node.Client.GetCapabilitiesAsync(cancellation).ConfigureAwait(false);
        return capabilities.Has(Capability.MigrationOnce) ? Support.Full : Support.OldDaemon;
    }
}
