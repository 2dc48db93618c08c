using VersionManager.Contracts.Control;

namespace VersionManager.Cmdlets;

/// <summary>The nodes' versions of an application. All nodes are asked at once, before any is changed; a node that does not
/// answer delays no other.</summary>
/// <param name="Answers">The nodes that answered, in the order in which they were named, and their versions of the
/// application.</param>
/// <param name="Failures">The nodes that did not answer, and why.</param>
internal sealed record VersionSurvey(
    IReadOnlyList<(NodeReference Node, IReadOnlyList<AppVersionInfo> Versions)> Answers,
    IReadOnlyList<(NodeReference Node, Exception Error)> Failures
)
{
    /// <summary>The versions that any node has, had, or is upgrading to; the newest first.</summary>
    public IReadOnlyList<Version> Versions =>
        [.. Answers.SelectMany(a => a.Versions).Select(v => v.Version).Distinct().OrderDescending()];

    /// <summary>The versions of nodes that were already asked.</summary>
    public static VersionSurvey Of(
        IEnumerable<NodeTraffic> nodes,
        IReadOnlyList<(NodeReference Node, Exception Error)> failures
    ) => new([.. nodes.Select(node => (node.Node, node.Versions))], failures);

    /// <summary>Asks nodes.</summary>
    /// <param name="nodes">The nodes; one that is named twice is asked once.</param>
    /// <param name="application">The application.</param>
    /// <param name="throttle">How many nodes to ask at once, at least 1.</param>
    /// <param name="cancellation">Cancels the survey.</param>
    public static async Task<VersionSurvey> AskAsync(
        IEnumerable<NodeReference> nodes,
        string application,
        int throttle,
        CancellationToken cancellation
    )
    {
        SurveyResult<IReadOnlyList<AppVersionInfo>> result = await new NodeSurvey(throttle, cancellation)
            .AskAsync(nodes, (node, timeout) => NodeTraffic.ReadVersionsAsync(node, application, timeout))
            .ConfigureAwait(false);
        return new VersionSurvey(result.Responses, result.Failures);
    }
}
