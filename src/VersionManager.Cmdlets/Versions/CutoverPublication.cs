using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet;

namespace VersionManager.Cmdlets;

/// <summary>The steps that all nodes complete before any of them gets a release that uses cutover features.</summary>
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
        string feature = release.Strategy is null ? "the activate and deactivate hooks" : "the cutover strategy";
        new NodeCapabilities(node.Name, info).Require(Capability.Cutover, feature);
        return info;
    }
}
