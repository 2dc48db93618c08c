using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Wire;
using VersionManager.DataPath.Peers;

namespace VersionManager.ProxyService.Releases;

/// <summary>Connects to a node to fetch a release from it.</summary>
/// <param name="connect">Connects to nodes.</param>
/// <param name="options">How long a node may take to answer.</param>
/// <param name="clock">The clock of time-outs.</param>
internal sealed class SourceConnector(SyncConnect connect, SyncOptions options, TimeProvider clock)
{
    /// <summary>Connects, and gets one of the node's sync slots, which the stream keeps until its end.</summary>
    /// <exception cref="SourceException">The node does not answer, does not have the release, or has no free slot.</exception>
    public async Task<PeerStream> ConnectAsync(IPAddress source, ReleaseKey release, CancellationToken cancellation)
    {
        using var deadline = new Deadline(options.ConnectTimeout, clock, cancellation);
        try
        {
            return await connect(source, SyncServer.Purpose, release, deadline.Token);
        }
        catch (OperationCanceledException e) when (!cancellation.IsCancellationRequested)
        {
            throw new SourceException(
                SourceFault.Unreachable,
                $"Node {source} did not respond within {options.ConnectTimeout.TotalSeconds:0} s.",
                e
            );
        }
        catch (PeerConnectException e)
        {
            SourceFault fault = e.Status switch
            {
                StreamStatus.Overloaded => SourceFault.Busy,
                StreamStatus.NoSuchVersion or StreamStatus.Obsolete => SourceFault.WithoutRelease,
                _ => SourceFault.Unreachable,
            };
            throw new SourceException(fault, $"Node {e.Message}", e) { Others = e.Others };
        }
    }
}
