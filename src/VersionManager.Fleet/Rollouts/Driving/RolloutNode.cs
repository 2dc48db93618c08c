using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet.Rollouts;

/// <summary>A member of a rollout, reached over SSH. A lost or stalled connection is replaced.</summary>
/// <param name="application">The application.</param>
/// <param name="member">The member.</param>
/// <param name="given">Null if the operator did not give this node. A name from a record is never connected to.</param>
internal sealed class RolloutNode(string application, RolloutMember member, NodeReference? given) : IRolloutNode
{
    private const int PollSeconds = 2;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(7);

    private volatile NodeReference? _reference = given;
    private volatile bool _isUploading;
    private VmNode? _stalled;

    public string Member => member.Name;

    public bool IsGiven => _reference is not null;

    public NodeReference Reference =>
        _reference ?? throw new NodeException(NodeErrorKind.MemberNotFound, Member, $"{Member} is not connected.");

    /// <summary>The nodes that can grant the lock, in the same order for every operator; null if none can.</summary>
    public static RolloutFleet? FleetToLock(string application, IEnumerable<VmNode?> nodes, RolloutAuthor author)
    {
        VmNode[] able =
        [
            .. nodes
                .OfType<VmNode>()
                .Where(node => node.IPAddress is not null)
                .DistinctBy(node => node.IPAddress)
                .OrderBy(node => node.IPAddress, StringComparer.Ordinal),
        ];
        RolloutNode[] members =
        [
            .. able.Select(node => new RolloutNode(application, new(node.Name, node.IPAddress!, default), new(node))),
        ];
        return able is []
            ? null
            : new(application, members, able.All(node => node.Coordinator.Count > 0), author, TimeProvider.System);
    }

    public Task<RolloutStatus> GetAsync(long? after, CancellationToken cancellation) =>
        CallAsync(
            (client, token) => client.GetRolloutAsync(application, after, PollSeconds, token),
            cancellation,
            isHeartbeat: true
        );

    public Task<RolloutStatus> PutAsync(RolloutEnvelope record, CancellationToken cancellation) =>
        CallAsync((client, token) => client.PutRolloutAsync(application, record, token), cancellation);

    public Task<RolloutSample> SampleAsync(CancellationToken cancellation) =>
        CallAsync((client, token) => client.GetRolloutSampleAsync(application, token), cancellation);

    public Task<RolloutLock> LockAsync(RolloutLockRequest request, CancellationToken cancellation) =>
        CallAsync((client, token) => client.LockRolloutAsync(application, request, token), cancellation);

    public async Task UnlockAsync(string token, CancellationToken cancellation) =>
        await (await ConnectAsync(cancellation).ConfigureAwait(false))
            .Client.UnlockRolloutAsync(application, token, cancellation)
            .ConfigureAwait(false);

    public async Task RecordGatesAsync(RecordGatesRequest request, CancellationToken cancellation) =>
        await (await ConnectAsync(cancellation).ConfigureAwait(false))
            .Client.RecordGatesAsync(request, cancellation)
            .ConfigureAwait(false);

    /// <summary>Runs a transfer, which may delay other responses on a connection that works.</summary>
    public async Task UploadAsync(Func<VmNode, Task> upload, CancellationToken cancellation)
    {
        _isUploading = true;
        try
        {
            await upload(await ConnectAsync(cancellation).ConfigureAwait(false)).ConfigureAwait(false);
        }
        finally
        {
            _isUploading = false;
        }
    }

    public async Task<VmNode> ConnectAsync(CancellationToken cancellation)
    {
        // After a reboot or a change of network, the old TCP connection looks open for minutes.
        if (Interlocked.Exchange(ref _stalled, null) is { IsConnected: true } stalled)
            await NodeRegistry.Shared.ConnectAsync(stalled.Name, stalled.Options, anew: true, cancellation).ConfigureAwait(false);
        VmNode node = await Reference.ConnectAsync(cancellation).ConfigureAwait(false);
        // The registry forgets a node's SSH options when reconnecting fails.
        _reference = new NodeReference(node);
        string address = node.IPAddress ?? (await node.RefreshAsync(cancellation).ConfigureAwait(false)).Address;
        return address == member.Address
            ? node
            : throw new NodeException(
                NodeErrorKind.MemberNotFound,
                Member,
                $"{Member} has the address {address}, not {member.Address}."
            );
    }

    /// <summary>Sends a request that a working node responds to at once.</summary>
    public Task SendAsync(Func<NodeClient, CancellationToken, Task> send, CancellationToken cancellation) =>
        CallAsync(
            async (client, token) =>
            {
                await send(client, token).ConfigureAwait(false);
                return true;
            },
            cancellation
        );

    private async Task<T> CallAsync<T>(
        Func<NodeClient, CancellationToken, Task<T>> call,
        CancellationToken cancellation,
        bool isHeartbeat = false
    )
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        VmNode? node = null;
        try
        {
            node = await ConnectAsync(cancellation).ConfigureAwait(false);
            deadline.CancelAfter(Timeout);
            return await call(node.Client, deadline.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException error) when (!cancellation.IsCancellationRequested)
        {
            if (isHeartbeat && !_isUploading)
                _stalled = node;
            throw NodeErrorKind.TimedOut.At(Member, $"no response in {Timeout.TotalSeconds} s.", error);
        }
    }
}
