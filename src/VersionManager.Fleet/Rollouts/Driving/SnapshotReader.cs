using System.Collections.Concurrent;
using System.Diagnostics;
using VersionManager.Contracts.Control;
using VersionManager.Fleet.Releases;
using VersionManager.Fleet.Signing;

namespace VersionManager.Fleet.Rollouts;

/// <summary>Asks nodes for everything that the plan of a rollout depends on. It changes nothing.</summary>
internal sealed class SnapshotReader(ReleaseFolder release, RecordSigner signer)
{
    private static readonly TimeSpan ConfirmationTimeout = TimeSpan.FromSeconds(5);

    private readonly string _application = release.Manifest.Application;
    private readonly ConcurrentQueue<string> _problems = [];
    private readonly CoordinatorSurvey _coordinators = new();
    private int _unsigned;

    /// <summary>Whether the rollout runs a shadow.</summary>
    public bool ReadsShadows { get; init; }

    /// <summary>Why nodes would reject the release or the rollout.</summary>
    public IEnumerable<string> Problems => _problems.Distinct().Order(StringComparer.Ordinal).Concat(_coordinators.Problems());

    /// <summary>The number of nodes that run unsigned releases.</summary>
    public int UnsignedNodes => _unsigned;

    public async Task<FleetSnapshot> ReadAsync(FleetWork work, IReadOnlyList<NodeReference> nodes)
    {
        _unsigned = 0;
        SurveyResult<NodeSnapshot> result = await work.AskAsync(nodes, ReadAsync).ConfigureAwait(false);
        Dictionary<NodeReference, NodeSnapshot> snapshots = result.Responses.ToDictionary();
        foreach ((NodeReference node, Exception error) in result.Failures)
        {
            // The failure budget is for nodes that are down. This one would take the version from its peers, without gates.
            if (error is NodeException { Kind: NodeErrorKind.CapabilityMissing })
                _problems.Enqueue(error.Message);
            snapshots[node] = new NodeSnapshot(node.Name, node.KnownAddress)
            {
                Error = error.Message,
                LacksDaemon = error is NodeException { Kind: NodeErrorKind.DaemonNotInstalled or NodeErrorKind.DaemonNotRunning },
            };
        }
        return new FleetSnapshot([
            .. nodes.Select(node => snapshots[node] with { Tags = NodeRegistry.Shared.TagsOf(node.Name) }),
        ]);
    }

    private async Task<NodeSnapshot> ReadAsync(VmNode node, CancellationToken cancellation)
    {
        NodeTraffic view = await ReadSettledAsync(node, cancellation).ConfigureAwait(false);
        var snapshot = new NodeSnapshot(node.Name, view.Address) { Versions = view.Versions, Traffic = view.Traffic };
        await CheckSupportAsync(node, view.Info, cancellation).ConfigureAwait(false);
        if (ReadsShadows)
            snapshot = snapshot with
            {
                Shadow = await node.Client.FindShadowAsync(_application, cancellation).ConfigureAwait(false),
                HasGateway = await node.Client.HasHttpGatewayAsync(_application, cancellation).ConfigureAwait(false),
            };
        await _coordinators.AddAsync(node, cancellation).ConfigureAwait(false);
        IEnumerable<string> peers = (await node.Client.GetUsageAsync(_application, cancellation).ConfigureAwait(false))
            .Where(usage => usage.State == AppVersionState.Running)
            .SelectMany(usage => usage.Users)
            .Where(user => user.Kind == UsageUserKind.Node)
            .Select(user => user.IPAddress);
        if (view.Traffic is { IsClustered: true } cluster)
            peers = peers.Union(cluster.Members).Except(cluster.Excluded);
        RolloutStatus status = await node.Client.GetRolloutAsync(_application, null, 0, cancellation).ConfigureAwait(false);
        return snapshot with
        {
            Status = status,
            Outdated = view.Info.FindOutdated(node.Name, DaemonVersions.SafeDefaults)?.Message,
            Active = IsFailedFirstDeployment(snapshot, status) ? null : status.Active,
            Peers = [.. peers.Except([view.Address])],
            HasOtherRelease =
                snapshot.Find(release.Manifest.Version) is not null
                && await DiffersAsync(node, cancellation).ConfigureAwait(false),
        };
    }

    // A member that has just started pauses its clients until its peers have confirmed the active version.
    private async Task<NodeTraffic> ReadSettledAsync(VmNode node, CancellationToken cancellation)
    {
        var waited = Stopwatch.StartNew();
        while (true)
        {
            NodeTraffic view = await NodeTraffic.ReadAsync(node, _application, cancellation).ConfigureAwait(false);
            if (view.Traffic is not { IsPaused: true, IsClustered: true } || waited.Elapsed > ConfirmationTimeout)
                return view;
            await Task.Delay(ConfirmationTimeout / 20, cancellation).ConfigureAwait(false);
        }
    }

    // Such a version can stay active for lack of another, which must not count as a completed rollout.
    private bool IsFailedFirstDeployment(NodeSnapshot node, RolloutStatus status) =>
        status.Active == release.Manifest.Version
        && status.Record?.Open() is { IsAborted: true } last
        && last.Version == status.Active
        && status.Generations.GetValueOrDefault(last.Version.ToString()) <= last.Publication + 1
        && node.LiveVersions.All(version => version == last.Version);

    private async Task CheckSupportAsync(VmNode node, NodeInfo info, CancellationToken cancellation)
    {
        try
        {
            new ReleasePublisher(release).RequireFit(node.Name, info);
            signer.RequireKeyFor(node.Name, info);
            await signer.CheckKeyAsync(node, _application, cancellation).ConfigureAwait(false);
        }
        catch (Exception error) when (error is NodeException or ProblemException or ReleaseException)
        {
            _problems.Enqueue(error.Message);
        }
        if (node.RequiresSignature != true)
            Interlocked.Increment(ref _unsigned);
        else if (release is { Signature: null, Source: null })
            _problems.Enqueue($"{node.Name} runs only signed releases. Use New-AppRelease -SigningKey.");
        if (!node.Isolations.Contains(release.Manifest.Isolation))
            _problems.Enqueue($"{node.Name} does not support the isolation {release.Manifest.Isolation}. See Test-VmNode.");
    }

    private async Task<bool> DiffersAsync(VmNode node, CancellationToken cancellation)
    {
        try
        {
            byte[] manifest = await node
                .Client.GetManifestAsync(_application, release.Manifest.Version, cancellation)
                .ConfigureAwait(false);
            return !manifest.SequenceEqual(release.ManifestBytes);
        }
        catch (ProblemException error) when (error.Problem.Status == (int)System.Net.HttpStatusCode.NotFound)
        {
            return false;
        }
    }
}
