using VersionManager.Contracts.Wire;
using VersionManager.DataPath.Peers;
using VersionManager.Hosting;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Routing;

/// <summary>Asks hosts on the overlay's TCP port whether they are nodes, since anybody can forge the sender of a datagram. The
/// answers are in the table of peers.</summary>
/// <param name="peers">The table.</param>
/// <param name="connector">Opens the streams.</param>
/// <param name="background">Runs the inquiries.</param>
/// <param name="offload">Goes on with the stream to a node that a guest sends to; null where there is no offload.</param>
internal sealed class PeerInquiries(PeerTable peers, PeerConnector connector, BackgroundTasks background, Func<IOffload?> offload)
{
    // A host that accepts the connection is not silent, however busy it is: it must not be taken for one without a daemon.
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3),
        ResponseTimeout = TimeSpan.FromSeconds(30);

    private readonly Dictionary<uint, Inquiry> _open = [];

    /// <summary>Asks a host, unless that is under way.</summary>
    /// <param name="host">The host.</param>
    /// <param name="isWanted">Whether a guest sends to the host. Otherwise somebody, who may have forged the address, sent from
    /// it: then only a node is remembered, and no refusal.</param>
    /// <param name="told">Called on any thread when the table has the answer, unless the router stops.</param>
    public void Ask(uint host, bool isWanted, Action told)
    {
        lock (_open)
        {
            if (_open.TryGetValue(host, out Inquiry? inquiry))
            {
                inquiry.IsWanted |= isWanted;
                inquiry.Told.Add(told);
                return;
            }

            _open.Add(host, new Inquiry { IsWanted = isWanted, Told = { told } });
        }

        // A defect ends like no answer.
        background.Run(
            cancellation => AskAsync(host, isWanted ? offload() : null, cancellation),
            _ => End(host, PeerState.Unknown)
        );
    }

    private async Task AskAsync(uint host, IOffload? agreement, CancellationToken cancellation)
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        late.CancelAfter(ResponseTimeout);
        try
        {
            await using PeerStream stream = await connector.ConnectAsync(
                Ipv4.ToAddress(host),
                agreement is null ? PeerConnector.Hello : IOffload.Purpose,
                application: null,
                version: null,
                late.Token,
                ConnectTimeout
            );
            End(host, PeerState.Node);
            if (agreement is null)
                return;
            await agreement.ServeAsync(stream, host, isOpener: true, cancellation);
            // The kernel may carry flows there of which the daemon does not hear: they need the next session as much.
            agreement.Wanted(host, Environment.TickCount64);
        }
        catch (PeerConnectException error) when (error.Status is not (StreamStatus.None or StreamStatus.Unauthorized))
        {
            // A node without offload.
            End(host, PeerState.Node);
        }
        catch (PeerConnectException error)
        {
            End(host, error.Found);
        }
        catch (Exception error)
            when (error is TimeoutException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            End(host, PeerState.Unknown);
        }
    }

    private void End(uint host, PeerState found)
    {
        Inquiry? inquiry;
        lock (_open)
        {
            if (!_open.Remove(host, out inquiry))
                return;
        }

        if (found == PeerState.Node)
            peers.Spoke(host);
        else if (inquiry.IsWanted && found == PeerState.Unauthenticated)
            peers.DoesNotSpeak(host);
        else if (inquiry.IsWanted)
            peers.Failed(host, refused: found == PeerState.Unmanaged);
        // The loops that wait for the answer may be gone already.
        if (!background.Stopping.IsCancellationRequested)
            inquiry.Told.ForEach(told => told());
    }

    private sealed class Inquiry
    {
        public bool IsWanted { get; set; }

        public List<Action> Told { get; } = [];
    }
}
