using System.Collections.Immutable;
using System.Net.Sockets;
using VersionManager.Contracts;
using VersionManager.DataPath.Peers;
using static Tmds.Linux.LibC;

namespace VersionManager.DataPath.Routing.Offload;

/// <summary>
/// A stream on which two daemons agree, for both directions at once: each offers its version ports whenever they change, and
/// takes the other's offers unless another session brings them. So both ends of the stream run the same code, whoever opened it.
/// </summary>
internal sealed class OffloadSession(
    OffloadSessions sessions,
    OwnOffers offers,
    SessionRules kernel,
    RouterContext context,
    PeerSubscription subscription
)
{
    private static readonly TimeSpan LongWait = TimeSpan.FromHours(1),
        OwnTurn = TimeSpan.FromSeconds(1);

    // Completes with the peer's probe port.
    private readonly TaskCompletionSource<int> _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The other node.</summary>
    public uint Peer => subscription.Peer;

    /// <summary>Whether the peer has confirmed an offer, so that the kernel takes its flows.</summary>
    public bool IsOpen { get; private set; }

    /// <summary>Completes when the session ends.</summary>
    public Task Ended => _ended.Task;

    /// <summary>Runs until the stream ends or the peer is silent for too long.</summary>
    /// <param name="stream">The stream.</param>
    /// <param name="isOpener">Whether this node opened it, since a guest's flow goes to the peer: that direction is agreed on
    /// first.</param>
    /// <param name="cancellation">Ends the session.</param>
    public async Task RunAsync(PeerStream stream, bool isOpener, CancellationToken cancellation)
    {
        NoticeTheEndOf(stream.Socket);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using OffloadStream messages = new(stream, context.Options.Time);
        bool takesOffers = subscription.TryJoin(this);
        try
        {
            Task[] all =
            [
                OfferAsync(messages, isOpener && takesOffers, ended.Token),
                ReceiveAsync(messages, takesOffers, ended.Token),
                offers.BeatAsync(messages, ended.Token),
                ProbeAsync(ended.Token),
            ];
            Task first = await Task.WhenAny(all);
            await ended.CancelAsync();
            await Task.WhenAll(all).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            // The elements in the kernel stay when the daemon stops, and expire: the next one may be here before that.
            if (takesOffers && !cancellation.IsCancellationRequested)
                await subscription.LeaveAsync(
                    first.Exception?.InnerException ?? new EndOfStreamException("The connection was closed.")
                );
        }
        finally
        {
            _ended.TrySetResult();
        }
    }

    // The kernel asks, so that the daemons need not say every few seconds that they are there.
    private static void NoticeTheEndOf(Socket socket)
    {
        const int milliseconds = 8000;
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 2);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 2);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 3);
        socket.SetRawSocketOption(SOL_TCP, TCP_USER_TIMEOUT, BitConverter.GetBytes(milliseconds));
    }

    private async Task OfferAsync(OffloadStream messages, bool peerFirst, CancellationToken cancellation)
    {
        if (peerFirst)
            await Task.WhenAny(_opened.Task, Task.Delay(OwnTurn, context.Options.Time, cancellation));
        await offers.Feed.WaitAsync(known => !known.IsDefault, cancellation);
        long sent = -1;
        while (true)
        {
            (ImmutableArray<VersionOffer> now, long number) = await offers.Feed.WaitAsync(sent, LongWait, cancellation);
            if (number != sent)
                await messages.SendAsync(offers.MessageOf(number, now), cancellation);
            sent = number;
        }
    }

    private async Task ProbeAsync(CancellationToken cancellation) =>
        await subscription.ProbeAsync(await _opened.Task.WaitAsync(cancellation), cancellation);

    private async Task ReceiveAsync(OffloadStream messages, bool takesOffers, CancellationToken cancellation)
    {
        while (true)
        {
            OffloadMessage message = await messages.ReceiveAsync(cancellation);
            switch (message.Kind)
            {
                case OffloadMessageKind.Offers when takesOffers:
                    await subscription.OfferedAsync(message, cancellation);
                    await sessions.MetAsync(Peer, message, cancellation);
                    await messages.SendAsync(new OffloadMessage(OffloadMessageKind.Ready, message.Number), cancellation);
                    break;
                case OffloadMessageKind.Ready:
                    if (!IsOpen)
                        await kernel.SubscribedAsync(Peer, cancellation);
                    IsOpen = true;
                    await sessions.OpenIp6Async(cancellation, Peer);
                    await messages.SendAsync(
                        new OffloadMessage(OffloadMessageKind.Open, message.Number, ProbePort: WellKnown.ProbePort),
                        cancellation
                    );
                    break;
                case OffloadMessageKind.Open when takesOffers:
                    await subscription.OpenedAsync(message, cancellation);
                    _opened.TrySetResult(message.ProbePort ?? WellKnown.ProbePort);
                    break;
                default:
                    OffloadBeat.Heard(context, Peer, message);
                    break;
            }
        }
    }
}
