using System.Net.Sockets;
using VersionManager.Contracts;
using VersionManager.Contracts.Wire;
using VersionManager.DataPath.Peers;
using VersionManager.DataPath.Routes;
using VersionManager.DataPath.Sockets;
using VersionManager.DataPath.Usage;
using VersionManager.Kernel.Native;
using VersionManager.Kernel.Networking;
using static Tmds.Linux.LibC;

namespace VersionManager.DataPath.Routing.Tcp;

/// <summary>A stream that a peer opens: reads its header, finds the guest of that version (or waits for it), connects to the
/// guest from the peer's address, and answers.</summary>
internal sealed unsafe class PeerFlow : TcpFlow
{
    private const long RefusalMilliseconds = 2000;

    // The answer waits for the guest's first bytes, which saves a packet and a wake-up at each end, but only so long.
    private const long AnswerMilliseconds = 50;

    private PeerOpening _opening;
    private HeaderBuffer _buffer;
    private Phase _phase;
    private CancellationTokenSource? _waiting;

    private PeerFlow(TcpLoop loop, uint peer)
        : base(loop) => _opening = new PeerOpening(peer);

    private enum Phase
    {
        Header,
        Proving,
        Waiting,
        Connecting,
        Answering,
        Refusing,
    }

    /// <summary>Begins a flow for a connection that the overlay's listener accepted.</summary>
    public static void Accept(TcpLoop loop, int descriptor, uint peer)
    {
        PeerFlow flow = new(loop, peer)
        {
            Deadline = loop.Events.Now + (long)loop.Context.Options.HeaderTimeout.TotalMilliseconds,
        };
        loop.Entered(flow);
        if (!flow.Peer.Open(loop.Events, descriptor))
            flow.Abort();
    }

    private RouterContext Context => Loop.Context;

    private bool IsForHostProgram => Context.HostPrograms.Serve(_opening.ApplicationId, TransportProtocol.Tcp, _opening.Port);

    /// <inheritdoc/>
    public override void Tick(long now)
    {
        if (now < Deadline)
            return;
        if (_phase == Phase.Connecting)
        {
            Guest.Close(Loop.Events);
            Refuse(StreamStatus.Unreachable, DropReason.Unreachable);
        }
        else if (_phase == Phase.Answering)
        {
            SendAnswer();
        }
        else if (_phase != Phase.Waiting)
        {
            Abort();
        }
        else if (IsForHostProgram)
        {
            // The version was exported while the connection waited for it.
            Refuse(StreamStatus.HostProgram, DropReason.NotManaged);
        }
    }

    /// <inheritdoc/>
    protected override void Step(StreamEnd end)
    {
        if (Peer.Failed && _phase != Phase.Header)
            Abort();
        else if (_phase == Phase.Header)
            ReadHeader();
        else if (_phase == Phase.Waiting)
            EndHopeless();
        else if (_phase == Phase.Refusing)
            Drain();
        else if (_phase == Phase.Answering)
            Carry();
        else if (_phase == Phase.Connecting && end == Guest && (Guest.Writable || Guest.Failed))
            Connected();
    }

    /// <summary>Answers the peer if the guest may have seen the stream. Without an answer the peer would believe that it was
    /// never begun, and repeat it.</summary>
    protected override void Breaking()
    {
        if (_phase == Phase.Answering && !Relaying)
            _opening.Respond(Context, Peer, StreamStatus.Accepted);
    }

    /// <inheritdoc/>
    protected override void ReleaseOpening()
    {
        _buffer.Release(Loop.Blocks);
        _waiting?.Cancel();
        _waiting?.Dispose();
        _waiting = null;
    }

    private void ReadHeader()
    {
        HeaderResult? result = _buffer.Receive(Peer, Loop.Blocks, out StreamHeader header);
        if (result == HeaderResult.Incomplete)
            return;
        if (result is null)
            Abort();
        else if (result == HeaderResult.Complete && header.Command == StreamCommand.Local)
            HandOver(header);
        else if (result == HeaderResult.Complete)
            Begin(header);
        else if (_buffer.IsTls && Context.Options.Authentication.Certificate is { } own)
            new PeerStreamServer(Context).BeginSecured(Release(out byte[] already), already, Ipv4.ToAddress(_opening.Peer), own);
        else
            Refuse(StreamStatus.Malformed, DropReason.Malformed);
    }

    /// <summary>Begins the stream again once the peer has proved to be a node of the fleet.</summary>
    private void Proved()
    {
        if (Closed || _phase != Phase.Proving)
            return;
        _phase = Phase.Header;
        _buffer.Parse(out StreamHeader header);
        if (Context.Peers.IsNode(_opening.Peer))
            Begin(header);
        else
            Refuse(StreamStatus.Unauthorized, DropReason.UnknownNode);
    }

    private void Begin(StreamHeader header)
    {
        if (!OpeningHeader.IsValid(Context, header, _opening.Peer))
        {
            Refuse(StreamStatus.Malformed, DropReason.Malformed);
            return;
        }

        if (!Context.Peers.IsNode(_opening.Peer) && Context.Options.Authentication.IsRequiredOf(_opening.Peer))
        {
            _phase = Phase.Proving;
            Context.Inquiries.Ask(_opening.Peer, isWanted: false, () => Loop.Events.Post(Proved));
            return;
        }

        _opening = PeerOpening.Accept(Context, _opening.Peer, header, Loop.Events.Now);
        if (IsForHostProgram)
            Refuse(StreamStatus.HostProgram, DropReason.NotManaged);
        else if (!TryConnect())
            Wait();
    }

    /// <summary>Connects to the version's guest; false when the version does not run.</summary>
    private bool TryConnect()
    {
        RouteTable table = Context.Table;
        RouteApplication? owner = table.OwnerOf(TransportProtocol.Tcp, _opening.Port, _opening.ApplicationId);
        RouteGuest? guest = table.GuestOf(_opening.ApplicationId, _opening.Version);
        if (guest is not { TakesPeers: true } && !_opening.IsEphemeral)
            return false;
        if (guest is null || !(owner is null ? _opening.IsEphemeral : owner.Id == _opening.ApplicationId))
        {
            Refuse(StreamStatus.NotManaged, DropReason.NotManaged);
            return true;
        }

        _phase = Phase.Connecting;
        Deadline = Loop.Events.Now + (long)Context.Options.ConnectTimeout.TotalMilliseconds;
        int descriptor = FlowSockets.StreamFrom(_opening.Peer, _opening.SourcePort, guest.Address, _opening.Port, out int error);
        if (descriptor < 0)
        {
            RefuseAfter(error);
            return true;
        }

        Charge(guest, _opening.Port, _opening.Peer, _opening.SourcePort);
        if (!Guest.Open(Loop.Events, descriptor))
            Abort();
        return true;
    }

    private void Wait()
    {
        _phase = Phase.Waiting;
        Deadline = Loop.Events.Now;
        _waiting = CancellationTokenSource.CreateLinkedTokenSource(Context.Stopping.Token);
        if (
            VersionHold.TryBegin(
                Context,
                _opening.Peer,
                TcpLoop.BlockSize + VersionHold.Cost,
                _opening.Application,
                VersionCode.Decode(_opening.Version)!,
                decision => Loop.Events.Post(() => Waited(decision)),
                _waiting.Token
            )
        )
            EndHopeless();
        else
            Refuse(StreamStatus.Overloaded, DropReason.HoldFull);
    }

    /// <summary>Refuses a stream whose client has sent everything, and perhaps left, if nothing of its application is here. A
    /// client of a version that is upgrading may have half-closed, and waits for its answer.</summary>
    private void EndHopeless()
    {
        if (Peer.HungUp && Context.Table.ApplicationOf(_opening.ApplicationId) is null)
            Refuse(StreamStatus.NoSuchVersion, DropReason.NoSuchVersion);
    }

    private void Waited(RouteDecision decision)
    {
        if (Closed || _phase != Phase.Waiting)
            return;
        if (decision.Status != StreamStatus.Accepted)
            Refuse(decision.Status, DropReason.NoSuchVersion);
        else if (!TryConnect())
            Refuse(StreamStatus.NoSuchVersion, DropReason.NoSuchVersion);
    }

    private void Connected()
    {
        int error = FlowSockets.TakeError(Guest.Descriptor);
        if (error != 0)
        {
            Guest.Close(Loop.Events);
            RefuseAfter(error);
            return;
        }

        RecordPeer(_opening.Peer);
        _buffer.MoveTo(In);
        _phase = Phase.Answering;
        Deadline = Loop.Events.Now + AnswerMilliseconds;
        Guest.Writable = true;
        // The other daemon sends the guest's first bytes only after the answer.
        if (_opening.IsEphemeral)
            SendAnswer();
        else
            Carry();
    }

    private void Carry()
    {
        if (Guest.Readable)
            SendAnswer();
        else if (!In.Pump())
            Abort();
    }

    private void SendAnswer()
    {
        Span<byte> answer = stackalloc byte[StreamHeader.MaximalLength];
        if (
            !_opening.Response(Context, StreamStatus.Accepted).TryWrite(answer, out int written)
            || !Out.PumpBehind(answer[..written])
        )
            Abort();
        else
            BeginRelaying();
    }

    private void RefuseAfter(int error)
    {
        StreamStatus refusal = _opening.IsEphemeral ? StreamStatus.NotManaged : StreamStatus.ConnectionRefused;
        Refuse(error == ECONNREFUSED ? refusal : StreamStatus.Unreachable, DropReason.Unreachable);
    }

    /// <summary>Answers, and closes once the peer has: a close with bytes unread would be a reset, which may overtake the
    /// answer.</summary>
    private void Refuse(StreamStatus status, DropReason reason)
    {
        Context.Usage.Dropped(reason);
        Context.Log.Refused(Ipv4.ToAddress(_opening.Peer), _opening.Port, status);
        _phase = Phase.Refusing;
        Deadline = Loop.Events.Now + RefusalMilliseconds;
        _opening.Respond(Context, Peer, status);
        LibC.Shutdown(Peer.Descriptor, SHUT_WR);
        Drain();
    }

    private void Drain()
    {
        while (Peer.Readable)
        {
            nint count = LibC.Receive(Peer.Descriptor, Loop.Scratch, TcpLoop.BlockSize, MSG_DONTWAIT);
            if (count < 0 && LibC.ShouldRetry)
            {
                Peer.Readable = false;
            }
            else if (count <= 0)
            {
                Abort();
                return;
            }
        }
    }

    private void HandOver(StreamHeader header)
    {
        PeerRequest request = PeerStreamServer.RequestOf(Ipv4.ToAddress(_opening.Peer), header);
        bool isTrusted =
            !Context.Options.Authentication.IsRequiredOf(_opening.Peer, request.Purpose)
            && (header.AdvertisedAddress == 0 || header.AdvertisedAddress == _opening.Peer);
        if (isTrusted)
            Context.Peers.Spoke(_opening.Peer);
        new PeerStreamServer(Context).Begin(Release(out byte[] already), already, request, isTrusted);
    }

    /// <summary>Ends the flow, and gives its connection away.</summary>
    /// <param name="already">What was received behind the header.</param>
    private Socket Release(out byte[] already)
    {
        already = _buffer.Rest.ToArray();
        int descriptor = Peer.Release(Loop.Events);
        // .NET's sockets set what they need themselves.
        LibC.FileControl(descriptor, F_SETFL, 0);
        Abort();
        return new Socket(new SafeSocketHandle(descriptor, ownsHandle: true));
    }
}
