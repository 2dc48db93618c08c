using VersionManager.Contracts.Findings;

namespace VersionManager.Fleet.Cutovers;

/// <summary>The work of <c>Sync-AppVersion -Data</c> on one node.</summary>
internal static class FollowerRebuild
{
    /// <summary>Returns once the rebuild runs, or the node has found that none is needed.</summary>
    public static async Task<AppTraffic> StartAsync(
        VmNode node,
        string application,
        Version older,
        Consent consent,
        CancellationToken cancellation
    )
    {
        return new(
            node.Name,
            await node.Client.RebuildFollowerAsync(application, older, consent, cancellation).ConfigureAwait(false)
        );
    }
}
