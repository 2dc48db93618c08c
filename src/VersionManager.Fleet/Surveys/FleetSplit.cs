using VersionManager.Contracts.Findings;

namespace VersionManager.Fleet;

/// <summary>Explains why nodes are not each other's peers, from what their daemons last reported.</summary>
internal static class FleetSplit
{
    private static readonly Rule NodesNotPeers = Rule.Warning(Harm.None, "Versions do not spread among these nodes. {reason}");

    private static readonly Rule MembersNotPeers = Rule.Refusal("The members of a cluster must be peers. {reason}");

    /// <summary>Why some of these nodes exchange no releases or tombstones; null if all do.</summary>
    public static string? Describe(IEnumerable<VmNode> nodes)
    {
        VmNode[] known = [.. nodes.Where(node => node.Id is not null).DistinctBy(node => node.Id)];
        VmNode[] keyed = [.. known.Where(node => node.FleetKeys.Count > 0)],
            keyless = [.. known.Except(keyed)];
        bool isRequired = keyed is not [] || keyless.Any(node => node.HasDaemon(DaemonVersions.SafeDefaults));
        if (known.Length > 1 && keyless is not [] && isRequired)
            return $"There is no fleet key on {NamesOf(keyless)}, and nodes without one are not peers. Run Install-VmNode there.";
        IGrouping<string, VmNode>[] fleets = [.. keyed.GroupBy(node => node.FleetKeys[0])];
        if (fleets.All(fleet => keyed.All(node => node.FleetKeys.Contains(fleet.Key))))
            return null;
        return "Nodes with different fleet keys are not peers: "
            + string.Join("; ", fleets.Select(fleet => $"{fleet.Key} on {NamesOf(fleet)}"))
            + ". If they are one fleet, give all the same key with Install-VmNode -FleetKey.";
    }

    /// <summary>Checks the nodes that are about to run one application.</summary>
    /// <exception cref="NodeException">They are a cluster, whose members could not agree on anything.</exception>
    public static async Task CheckAsync(IReadOnlyList<NodeReference> nodes, bool isCluster, FleetWork work)
    {
        if (Describe(nodes.Select(node => NodeRegistry.Shared.Find(node.Name)).OfType<VmNode>()) is null)
            return;
        // Another session may have installed the key since.
        var survey = await work.AskAsync(nodes, RefreshAsync).ConfigureAwait(false);
        if (Describe(survey.Responses.Select(each => each.Value)) is { } split)
            work.Require(string.Join(", ", nodes), [(isCluster ? MembersNotPeers : NodesNotPeers).Of(split)]);

        static async Task<VmNode> RefreshAsync(VmNode node, CancellationToken timeout)
        {
            await node.RefreshAsync(timeout).ConfigureAwait(false);
            return node;
        }
    }

    /// <summary>What separates newly installed nodes from the connected ones, and from their earlier peers.</summary>
    public static IEnumerable<string> Warnings(VmNode[] installed, IReadOnlyList<VmNode> connected)
    {
        if (installed is [])
            yield break;
        if (Describe(installed.Concat(connected.Where(node => node.IsConnected))) is { } split)
            yield return split;
        // A peer that has joined a moment ago may not have proved that yet.
        IEnumerable<string> Joined(VmNode node) =>
            connected.Where(peer => peer.FleetKeys.Intersect(node.FleetKeys).Any()).Select(peer => peer.IPAddress!);
        if (installed.SelectMany(node => node.KeylessNodes.Except(Joined(node))).Distinct().ToArray() is [_, ..] earlier)
            yield return OfEarlierPeers(earlier);
    }

    /// <summary>What to do about a node's <see cref="VmNode.KeylessNodes"/>.</summary>
    public static string OfEarlierPeers(IEnumerable<string> addresses) =>
        $"The earlier peers {string.Join(", ", addresses)} lack this fleet key. Their applications stay connected, but releases, "
        + "tombstones and cutovers are not exchanged. Run Install-VmNode on yours, with the same key. For any other, run "
        + "'vmproxy forget ADDRESS' on your nodes.";

    private static string NamesOf(IEnumerable<VmNode> nodes) => NodeNames.Of(nodes.Select(node => node.Name));
}
