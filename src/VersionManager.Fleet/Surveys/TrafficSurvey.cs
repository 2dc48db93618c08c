using VersionManager.Contracts.Control;

namespace VersionManager.Fleet;

/// <summary>The nodes' views of an application, collected before any node is changed.</summary>
/// <param name="Application">The application.</param>
/// <param name="Nodes">The nodes that responded, in the order given.</param>
/// <param name="Failures">The other nodes, with their errors.</param>
internal sealed record TrafficSurvey(string Application, IReadOnlyList<NodeTraffic> Nodes, IReadOnlyList<NodeFailure> Failures)
{
    /// <summary>Whether clients move only by cutover on any node.</summary>
    public bool NeedsCutover => Nodes.Any(node => node.Traffic.NeedsCutover());

    /// <summary>The names of the nodes that responded.</summary>
    public string Names => string.Join(", ", Nodes);

    /// <summary>The most recent record of the cluster; null if each node switches by itself.</summary>
    public TrafficInfo? Cluster =>
        Nodes
            .Select(node => node.Traffic)
            .Where(traffic => traffic is { IsClustered: true })
            .MaxBy(traffic => traffic!.Generation);

    /// <summary>The nodes that no earlier cutover excluded.</summary>
    public IEnumerable<NodeTraffic> Admitted =>
        Cluster is { } cluster ? Nodes.Where(node => !cluster.Excluded.Contains(node.Address)) : Nodes;

    /// <summary>The addresses of all nodes, including the last known ones of those that did not respond.</summary>
    public IReadOnlyList<string> Addresses =>
        [.. Nodes.Select(node => node.Address).Concat(Failures.Select(f => f.Node.KnownAddress).OfType<string>()).Distinct()];

    /// <summary>The names in <c>-Exclude</c> that match none of the given nodes.</summary>
    public IReadOnlyList<string> UnmatchedExclusions { get; private init; } = [];

    /// <summary>The versions that some nodes have, had, or are upgrading to; the newest first.</summary>
    public static Version[] VersionsOf(IEnumerable<NodeTraffic> nodes) =>
        [.. nodes.SelectMany(node => node.Versions).Select(known => known.Version).Distinct().OrderDescending()];

    /// <summary>Queries nodes, except those that <paramref name="exclude"/> gives by name or address.</summary>
    /// <exception cref="NodeException">All nodes are excluded, or a daemon is too old.</exception>
    public static async Task<TrafficSurvey> AskAsync(
        FleetWork work,
        IReadOnlyList<NodeReference> nodes,
        string application,
        IReadOnlyList<NodeReference> exclude
    )
    {
        var skipped = new HashSet<string?>(exclude.Select(node => node.Name), StringComparer.OrdinalIgnoreCase);
        SurveyResult<NodeTraffic> result = await work.AskAsync(
                nodes.Where(node => !skipped.Contains(node.Name) && !skipped.Contains(node.KnownAddress)),
                (node, cancellation) => NodeTraffic.ReadAsync(node, application, cancellation)
            )
            .ConfigureAwait(false);
        // Unlike an unreachable node, it would go on serving a version that the others have left.
        if (
            result.Failures.FirstOrDefault(each => each.Error is NodeException { Kind: NodeErrorKind.CapabilityMissing }) is
            { } old
        )
            throw old.Error;
        NodeTraffic[] views = [.. result.Responses.Select(r => r.Value).Where(node => !skipped.Contains(node.Address))];
        IEnumerable<string?> given = nodes.SelectMany(node => new[] { node.Name, node.KnownAddress });
        string[] unmatched = [.. skipped.Except(given, skipped.Comparer).OfType<string>()];
        return views.Length + result.Failures.Count > 0
            ? new TrafficSurvey(application, views, result.Failures) { UnmatchedExclusions = unmatched }
            : throw new NodeException(
                NodeErrorKind.CutoverBlocked,
                string.Join(", ", skipped),
                "Nothing was changed: all given nodes are excluded. Give another one with -Node."
            );
    }
}
