using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using VersionManager.Contracts;
using VersionManager.Contracts.Wire;
using VersionManager.DataPath.Peers;
using VersionManager.DataPath.Usage;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Routing;

/// <summary>Answers a peer daemon's own stream and passes it to its handler.</summary>
internal sealed class PeerStreamServer(RouterContext context)
{
    /// <summary>The first byte of TLS (RFC 8446, section 5.1: a handshake).</summary>
    public const byte FirstOfTls = 22;

    /// <summary>Begins to serve a stream whose header was read, to its end. The peer repeats a stream that fails.</summary>
    /// <param name="socket">The connection.</param>
    /// <param name="already">What was received behind the header.</param>
    /// <param name="request">What the header asks for.</param>
    /// <param name="isTrusted">Whether the sender counts as a node without a certificate.</param>
    public void Begin(Socket socket, byte[] already, PeerRequest request, bool isTrusted)
    {
        Run(request.Peer, request.Purpose, cancellation => ServeAsync(Open(), request, isTrusted, cancellation));

        PeerStream Open() => new(socket, already) { IsUncertified = context.Options.Authentication.IsClosed };
    }

    /// <summary>Begins to serve a stream that begins with <see cref="FirstOfTls"/>.</summary>
    /// <param name="socket">The connection.</param>
    /// <param name="already">What was received.</param>
    /// <param name="peer">Where it comes from.</param>
    /// <param name="certificate">By what this node proves itself.</param>
    public void BeginSecured(Socket socket, byte[] already, IPAddress peer, NodeCertificate certificate) =>
        Run(peer, "TLS", cancellation => SecureAsync(new(socket, already), peer, certificate, cancellation));

    private void Run(IPAddress peer, string purpose, Func<CancellationToken, Task> serve) =>
        context.Background.Run(serve, error => context.Log.PeerStreamFailed(peer, purpose, error));

    private async Task SecureAsync(
        PeerStream connection,
        IPAddress peer,
        NodeCertificate certificate,
        CancellationToken cancellation
    )
    {
        await using PeerStream owned = connection;
        if (await ProveAsync(connection, peer, certificate, cancellation) is not { } secured)
            return;
        ReceivedHeader received = await ReceivedHeader.ReadAsync(secured, cancellation);
        if (received.Result != HeaderResult.Complete)
        {
            context.Usage.Dropped(DropReason.Malformed);
            return;
        }

        PeerStream stream = new(connection.Socket, secured, received.Rest);
        await ServeAsync(stream, RequestOf(peer, received.Parse()), isProved: true, cancellation);
    }

    /// <summary>Has both nodes prove themselves; null where the peer does not.</summary>
    private async Task<Stream?> ProveAsync(
        PeerStream connection,
        IPAddress peer,
        NodeCertificate certificate,
        CancellationToken cancellation
    )
    {
        PeerAuthentication authentication = context.Options.Authentication;
        uint address = Ipv4.ToUInt32(peer);
        if (!authentication.TryBeginHandshake(address))
        {
            context.Usage.Dropped(DropReason.Overloaded);
            return null;
        }

        using var late = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        late.CancelAfter(context.Options.HeaderTimeout);
        try
        {
            Stream secured = await certificate.AcceptAsync(connection, peer, late.Token);
            authentication.Proved(address);
            context.Peers.Spoke(address);
            return secured;
        }
        catch (Exception error)
            when (error is AuthenticationException or IOException or OperationCanceledException
                && !cancellation.IsCancellationRequested
            )
        {
            context.Usage.Dropped(DropReason.UnknownNode);
            if (authentication.IsNewStranger(address))
                context.Log.NotProved(peer, error.Message);
            return null;
        }
        finally
        {
            authentication.EndHandshake(address);
        }
    }

    private async Task ServeAsync(PeerStream opened, PeerRequest request, bool isProved, CancellationToken cancellation)
    {
        await using PeerStream stream = opened;
        bool hello = request.Purpose == PeerConnector.Hello;
        IOffload? offload = request.Purpose == IOffload.Purpose ? context.Offload : null;
        StreamStatus? ofProgram = context.HostPrograms.AnswerTo(request);
        // To a node with a key, a host that answers this without a certificate is unmanaged. A refusal would make it reject
        // its guests' connections to the programs of this host, which is waiting for its key.
        PeerAnswer answer =
            hello && context.Options.Authentication.IsIsolated ? StreamStatus.Accepted
            : !isProved ? StreamStatus.Unauthorized
            : ofProgram is { } found ? found
            : hello || offload is not null ? StreamStatus.Accepted
            : context.Options.PeerStreams.Check(request);
        using IDisposable? held = answer.Held;
        await stream.WriteAsync(Header(answer, request.Peer), cancellation);
        if (answer.Status != StreamStatus.Accepted || hello || ofProgram is not null)
            await stream.EndSendingAsync();
        else if (offload is not null)
            await offload.ServeAsync(stream, Ipv4.ToUInt32(request.Peer), isOpener: false, cancellation);
        else
            await context.Options.PeerStreams.HandleAsync(stream, request, cancellation);
    }

    /// <summary>What the header of a daemon's own stream asks for.</summary>
    public static PeerRequest RequestOf(IPAddress peer, StreamHeader header) =>
        new(
            peer,
            Encoding.UTF8.GetString(header.Purpose),
            header.Application.IsEmpty ? null : Encoding.UTF8.GetString(header.Application),
            VersionCode.Decode(header.SenderVersion)
        );

    private ReadOnlyMemory<byte> Header(PeerAnswer answer, IPAddress peer)
    {
        byte[] others = [.. answer.Others.Take(StreamHeader.MaximalOthers).SelectMany(address => address.GetAddressBytes())];
        byte[] header = new byte[StreamHeader.MaximalLength];
        new StreamHeader
        {
            Command = StreamCommand.Local,
            Status = answer.Status,
            Others = others,
            AdvertisedAddress = context.Addresses.Advertised,
            ObservedAddress = Ipv4.ToUInt32(peer),
        }.TryWrite(header, out int written);
        return header.AsMemory(0, written);
    }
}
