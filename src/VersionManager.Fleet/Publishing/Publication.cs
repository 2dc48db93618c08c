using VersionManager.Contracts.Findings;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Signing;
using VersionManager.Fleet.Releases;

namespace VersionManager.Fleet.Publishing;

/// <summary>Publishes a release. All nodes complete the checks and learn the members before any of them gets it.</summary>
internal sealed class Publication(ReleaseFolder folder, FleetWork work)
{
    /// <summary>How many nodes may run unsigned releases without comment. A few nodes are for trying the module out.</summary>
    public const int MostUnsigned = 10;

    public static readonly Rule FleetUnsigned = Rule.Warning(
        Harm.Access,
        "{count} nodes run any release that reaches them, even an unsigned one.",
        "Name the trusted publishers with Install-VmNode -AllowedSigner."
    );

    private readonly ReleaseManifest _release = folder.Manifest;

    /// <summary>Whether no more than a few of the nodes run any release; otherwise an error says so.</summary>
    public static async Task<bool> AreGuardedAsync(NodeReference[] nodes, FleetWork work)
    {
        int unsigned = 0;
        await work.OnEachAsync(
                nodes,
                async node =>
                {
                    await node.RefreshAsync(work.Cancellation).ConfigureAwait(false);
                    if (node.RequiresSignature == false)
                        Interlocked.Increment(ref unsigned);
                },
                // Sending the release there fails too, which is reported then.
                (_, error) => work.Output.WriteVerbose(error.Message)
            )
            .ConfigureAwait(false);
        return work.Allows(
            NodeNames.Of(nodes),
            FleetUnsigned.When(unsigned > MostUnsigned, unsigned),
            NodeErrorKind.FleetUnsigned
        );
    }

    /// <summary>Checks that the nodes are peers. An unreachable node passes, and fails when the release is sent.</summary>
    /// <returns>The nodes that must not get the release: all of them if a cluster is split.</returns>
    public async Task<IReadOnlyList<NodeReference>> CheckPeersAsync(IReadOnlyList<NodeReference> nodes)
    {
        try
        {
            await FleetSplit.CheckAsync(nodes, _release.Clustered, work).ConfigureAwait(false);
            return [];
        }
        catch (NodeException error)
        {
            work.Fail(error, error.Node);
            return nodes;
        }
    }

    /// <summary>Tells the nodes of a cluster about each other, so that the first one to start does not switch alone.</summary>
    /// <returns>The nodes that must not get the release, because they could not be told.</returns>
    public async Task<IReadOnlyList<NodeReference>> AddMembersAsync(IReadOnlyList<NodeReference> nodes)
    {
        if (!_release.NeedsCutover() || !_release.Clustered)
            return [];
        // A node that is not connected yet has no known address. One that fails here is reported below.
        await work.AskAsync(nodes, (node, timeout) => node.RefreshAsync(timeout)).ConfigureAwait(false);
        string[] members = [.. nodes.Select(node => node.KnownAddress).OfType<string>().Distinct()];
        return await work.TellAsync(nodes, (node, timeout) => node.Client.AddMembersAsync(_release.Application, members, timeout))
            .ConfigureAwait(false);
    }

    /// <summary>Sends the release to one node, and shows the progress as that of <paramref name="item"/>.</summary>
    public async Task<PublishedRelease> SendAsync(VmNode node, string item, bool start, TombstoneSignature? republication = null)
    {
        var progress = new TransferProgress(work.Output, item, $"Sending {_release.Application} {_release.Version}");
        var publisher = new ReleasePublisher(folder) { Republication = republication };
        PublishedRelease sent = await publisher
            .PublishAsync(node, start, progress.Report, work.Cancellation)
            .ConfigureAwait(false);
        KnownFleet.Learn(_release.Application, _release.Version);
        return sent;
    }
}
