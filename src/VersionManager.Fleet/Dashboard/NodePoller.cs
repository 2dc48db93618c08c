using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Fleet.Rollouts;

namespace VersionManager.Fleet.Dashboard;

/// <summary>Keeps the status of one node up to date. Each node has its own loop, so a silent one delays no other.</summary>
/// <param name="name">The node's name.</param>
/// <param name="connect">Returns the node, reconnecting if necessary.</param>
/// <param name="shows">Whether an application is shown.</param>
internal sealed class NodePoller(string name, Func<CancellationToken, Task<VmNode>> connect, Func<string, bool> shows)
{
    private const int EventCount = 30;

    private static readonly Backoff Retries = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));

    private volatile NodeStatus _status = new(name);
    private long? _lastEvent;

    /// <summary>How long a connected node may take to respond.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(5);

    public NodeStatus Status => _status;

    public async Task RunAsync(TimeSpan interval, CancellationToken cancellation)
    {
        TimeSpan backoff = TimeSpan.Zero;
        while (true)
        {
            await PollAsync(cancellation).ConfigureAwait(false);
            backoff = _status.Error is null ? TimeSpan.Zero : Retries.Next(backoff);
            await Task.Delay(interval + backoff, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Polls once. A failure becomes the status, so that old figures never look current.</summary>
    public async Task PollAsync(CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        try
        {
            VmNode node = await connect(cancellation).ConfigureAwait(false);
            deadline.CancelAfter(Timeout);
            _status = await ReadAsync(node, deadline.Token).ConfigureAwait(false);
        }
        catch (Exception error) when (!cancellation.IsCancellationRequested)
        {
            _status = new(name)
            {
                Events = _status.Events,
                Error = deadline.IsCancellationRequested
                    ? NodeErrorKind.TimedOut.At(name, $"no response in {Timeout.TotalSeconds} s.", error)
                    : error,
            };
        }
    }

    private async Task<NodeStatus> ReadAsync(VmNode node, CancellationToken cancellation)
    {
        NodeClient client = node.Client;
        NodeInfo info = await node.RefreshAsync(cancellation).ConfigureAwait(false);
        IReadOnlyList<AppVersionInfo> versions = await client.GetVersionsAsync(cancellation).ConfigureAwait(false);
        IReadOnlyList<RolloutStatus> rollouts = await client.GetRolloutsAsync(cancellation).ConfigureAwait(false);
        return new(name)
        {
            Info = info,
            Versions = [.. versions.Where(version => shows(version.Application))],
            Rollouts =
            [
                .. rollouts
                    .Where(status => status.Record is not null && shows(status.Application))
                    .Select(status => (status, new ParsedRecord(status.Record!))),
            ],
            Health = await client.GetAppHealthAsync(null, history: false, cancellation).ConfigureAwait(false),
            Traffic = (await client.GetTrafficAsync(null, null, 0, cancellation).ConfigureAwait(false)).Items,
            Events = await ReadEventsAsync(client, cancellation).ConfigureAwait(false),
        };
    }

    private async Task<IReadOnlyList<AppEventInfo>> ReadEventsAsync(NodeClient client, CancellationToken cancellation)
    {
        IReadOnlyList<AppEventInfo> added = await client
            .GetEventsAsync(new(After: _lastEvent, Count: 4 * EventCount), cancellation)
            .ConfigureAwait(false);
        _lastEvent = added is [var newest, ..] ? newest.Sequence : _lastEvent;
        return
        [
            .. added
                .Where(entry => entry.Application is null || shows(entry.Application))
                .Concat(_status.Events)
                .Take(EventCount),
        ];
    }
}
