using System.Net;
using VersionManager.Contracts;
using VersionManager.DataPath.Peers;
using VersionManager.Hosting;

namespace VersionManager.ProxyService.Releases;

/// <summary>Tells nodes that this one has a release now, so that they can send others here.</summary>
internal sealed class SyncNotice(SyncConnect connect, SyncOptions options, TimeProvider clock, ILogger<SyncNotice> log)
    : IAsyncDisposable
{
    /// <summary>The stream's purpose; nothing follows the answer.</summary>
    public const string Purpose = "synced";

    private readonly BackgroundTasks _notices = new();

    /// <summary>Begins to tell the nodes. One that cannot be told learns it from this node's headers, or names other
    /// nodes.</summary>
    public void Tell(ReleaseKey release, IEnumerable<string> nodes)
    {
        foreach (string node in nodes)
            _notices.Run(
                cancellation => TellAsync(release, IPAddress.Parse(node), cancellation),
                error => ReleaseLog.NotTold(log, node, release.ToString(), error.Message)
            );
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _notices.DisposeAsync();

    private async Task TellAsync(ReleaseKey release, IPAddress node, CancellationToken cancellation)
    {
        using var deadline = new Deadline(options.ConnectTimeout, clock, cancellation);
        await using PeerStream stream = await connect(node, Purpose, release, deadline.Token);
    }
}
