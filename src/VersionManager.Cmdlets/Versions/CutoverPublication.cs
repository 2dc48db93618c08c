using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet;

namespace VersionManager.Cmdlets;

/// <summary>The steps that all nodes complete before any of them gets a release that has a strategy or role hooks.</summary>
internal sealed class CutoverPublication(ReleaseManifest release, NodeSurvey survey, PipelineOutput output)
{
    /// <summary>Checks the daemons. An unreachable node passes, and fails when the release is sent.</summary>
    /// <returns>The nodes that must not get the release: all of them if any daemon is too old.</returns>
    public async Task<IReadOnlyList<NodeReference>> CheckDaemonsAsync(IReadOnlyList<NodeReference> nodes)
    {
        if (release is { Strategy: null, Hooks: { Activate: null, Deactivate: null } })
            return [];
        SurveyResult<NodeInfo> result = await survey.AskAsync(nodes, RequireSupportAsync).ConfigureAwait(false);
        NodeException[] tooOld =
        [
            .. result.Failures.Select(f => f.Error).OfType<NodeException>().Where(e => e.Kind == NodeErrorKind.CapabilityMissing),
        ];
        foreach (NodeException error in tooOld)
        {
            string message = $"{release.Application} {release.Version} was not published to any node. {error.Message}";
            output.WriteError(new NodeException(error.Kind, error.Node, message), error.Node);
        }
        return tooOld.Length > 0 ? nodes : [];
    }

    /// <summary>Tells the nodes of a cluster about each other, so that the first one to start does not switch alone.</summary>
    /// <returns>The nodes that must not get the release, because they could not be told.</returns>
    public async Task<IReadOnlyList<NodeReference>> AddMembersAsync(IReadOnlyList<NodeReference> nodes)
    {
        if (release is not { Strategy: ReleaseStrategy.Cutover, Clustered: true })
            return [];
        string[] members = [.. nodes.Select(node => node.KnownAddress).OfType<string>().Distinct()];
        return await survey
            .TellAsync(nodes, (node, timeout) => node.Client.AddMembersAsync(release.Application, members, timeout), output)
            .ConfigureAwait(false);
    }

    private async Task<NodeInfo> RequireSupportAsync(VmNode node, CancellationToken cancellation)
    {
        NodeInfo info = await node.RefreshAsync(cancellation).ConfigureAwait(false);
        (string capability, string feature) = release.Strategy switch
        {
            ReleaseStrategy.Single => (Capability.SingleStrategy, "the single strategy"),
            ReleaseStrategy.Cutover => (Capability.Cutover, "the cutover strategy"),
            _ => (Capability.Cutover, "the activate and deactivate hooks"),
        };
        new NodeCapabilities(node.Name, info).Require(capability, feature);
        return info;
    }
}
