using System.ComponentModel;
using VersionManager.Contracts.Wire;
using VersionManager.DataPath.Peers;
using VersionManager.DataPath.Routes;
using VersionManager.DataPath.Sockets;
using VersionManager.DataPath.Usage;
using VersionManager.Kernel.Native;
using VersionManager.Kernel.Networking;
using static Tmds.Linux.LibC;

namespace VersionManager.DataPath.Routing.Tcp;

/// <summary>A flow that a guest opens: connects to the peer's overlay port, sends the header with the first bytes, and reads the
/// answer.</summary>
internal sealed unsafe class GuestFlow : TcpFlow
{
    private const long RetryMilliseconds = 200,
        SilenceMilliseconds = 3000;

    private readonly RouteGuest _guest;
    private readonly uint _guestAddress;
    private readonly ushort _guestPort;
    private readonly uint _destination;
    private readonly ushort _port;
    private readonly bool _isEphemeral;
    private GuestFlowPhase _phase;
    private long _nextAt;
    private long _lostUntil;
    private bool _ahead;
    private byte* _answer;
    private int _answered;

    private GuestFlow(TcpLoop loop, RouteGuest guest, uint guestAddress, ushort guestPort, uint destination, ushort port)
        : base(loop)
    {
        (_guest, _guestAddress, _guestPort, _destination, _port) = (guest, guestAddress, guestPort, destination, port);
        _isEphemeral = EphemeralPort.IsUnregistered(loop.Context.Table, port, guest);
    }

    /// <summary>Begins a flow for a connection that the intercepting listener accepted.</summary>
    public static void Accept(TcpLoop loop, int descriptor, uint guestAddress, ushort guestPort)
    {
        SocketAddress4 destination;
        uint length = SocketAddress4.Size;
        RouteGuest? guest = loop.Context.Table.GuestAt(guestAddress);
        if (guest is null || LibC.GetSocketName(descriptor, &destination, &length) != 0)
        {
            loop.Context.Usage.Dropped(DropReason.UnknownGuest);
            FlowSockets.Reset(descriptor);
            return;
        }

        GuestFlow flow = new(loop, guest, guestAddress, guestPort, destination.Address, destination.Port);
        loop.Entered(flow);
        flow.Charge(guest, guestPort, destination.Address, destination.Port);
        flow.Deadline = loop.Events.Now + (long)loop.Context.Options.ConnectTimeout.TotalMilliseconds;
        if (flow.Guest.Open(loop.Events, descriptor) && loop.IsWithinLimit(guest))
            flow.Connect();
        else
            flow.Abort();
    }

    /// <inheritdoc/>
    public override void Tick(long now)
    {
        if (now >= Deadline)
        {
            if (_phase == GuestFlowPhase.ToNode)
                Loop.Context.Peers.Failed(_destination, refused: false);
            bool isConnected = _phase == GuestFlowPhase.Answer;
            Fail(DropReason.Unreachable, isConnected ? "its daemon did not respond" : "it could not be connected to in time");
        }
        else if (_phase == GuestFlowPhase.Retrying && now >= _nextAt)
        {
            Connect();
        }
        else if (_phase == GuestFlowPhase.ToNode && now >= _nextAt)
        {
            TrySilent();
        }
    }

    /// <inheritdoc/>
    protected override void Step(StreamEnd end)
    {
        if (Guest.Failed)
            Abort();
        else if (_phase == GuestFlowPhase.Answer)
            ReadAnswer();
        else if (end == Peer && _phase != GuestFlowPhase.Confirming && (Peer.Writable || Peer.Failed))
            Connected();
    }

    /// <inheritdoc/>
    protected override void ReleaseOpening()
    {
        if (_answer != null)
            Loop.Blocks.Return(_answer);
        _answer = null;
    }

    private void Connect()
    {
        PeerState state = Loop.Context.Peers.StateOf(_destination);
        if (state == PeerState.Unmanaged)
        {
            ConnectPlainly();
            return;
        }

        if (state == PeerState.Unauthenticated)
        {
            Fail(DropReason.UnknownNode, "it is a node that does not accept this one");
            return;
        }

        if (state == PeerState.Unknown && Loop.Context.Options.Authentication.IsRequiredOf(_destination))
        {
            _phase = GuestFlowPhase.Asking;
            Loop.Context.Inquiries.Ask(_destination, isWanted: true, () => Loop.Events.Post(Told));
            return;
        }

        _phase = GuestFlowPhase.ToNode;
        _nextAt = state == PeerState.Unknown ? Loop.Events.Now + SilenceMilliseconds : long.MaxValue;
        _ahead = state == PeerState.Node && Loop.Ahead.TryTake(_destination, Peer);
        if (!_ahead)
        {
            Open(Loop.Context.Options.OverlayPort);
            return;
        }

        // The guest's first bytes are there before epoll reports them, and the header waits for nothing else now.
        Guest.Readable = true;
        SendHeader();
    }

    /// <summary>Goes on once it is known whether the destination is a node of the fleet.</summary>
    private void Told()
    {
        if (Closed || _phase != GuestFlowPhase.Asking)
            return;
        if (Loop.Context.Peers.StateOf(_destination) == PeerState.Unknown)
            TrySilent();
        else
            Connect();
    }

    /// <summary>Tries the port that the guest wants, since an unknown host does not answer on the overlay port: it is down, or it
    /// is no node and behind a firewall that drops what it does not know.</summary>
    private void TrySilent()
    {
        _nextAt = long.MaxValue;
        if (Loop.Context.Peers.IsNode(_destination))
            return;
        Peer.Close(Loop.Events);
        ConnectPlainly(GuestFlowPhase.ToSilent);
    }

    /// <summary>Asks once more whether the host is a node: it may just have started.</summary>
    private void Confirm()
    {
        _phase = GuestFlowPhase.Confirming;
        Loop.Context.Inquiries.Ask(_destination, isWanted: true, () => Loop.Events.Post(Confirmed));
    }

    private void Confirmed()
    {
        if (Closed || _phase != GuestFlowPhase.Confirming)
            return;
        PeerState state = Loop.Context.Peers.StateOf(_destination);
        if (state is PeerState.Node or PeerState.Down or PeerState.Unauthenticated)
        {
            Peer.Close(Loop.Events);
            Connect();
            return;
        }

        if (state == PeerState.Unknown)
            Loop.Context.Peers.Silent(_destination);
        BeginRelaying();
    }

    private void ConnectPlainly(GuestFlowPhase phase = GuestFlowPhase.ToUnmanaged)
    {
        // A shadow's link passes an ephemeral port only if the operator has allowed that destination.
        if (Loop.Context.Options.Unmanaged == UnmanagedPolicy.Deny || (_guest.IsShadow && !_isEphemeral))
        {
            Fail(DropReason.Denied);
            return;
        }

        _phase = phase;
        Open(_port);
    }

    /// <summary>Connects to a program of the node itself, which gets no header, but what the guest sent behind it.</summary>
    private void ConnectToHost()
    {
        ReleaseOpening();
        Peer.Close(Loop.Events);
        Deadline = Loop.Events.Now + (long)Loop.Context.Options.ConnectTimeout.TotalMilliseconds;
        ConnectPlainly();
    }

    private void Open(int port)
    {
        int descriptor = FlowSockets.StreamTo(_destination, port, Loop.Context.Options.PeerSilence, out int error);
        if (descriptor < 0)
            ConnectFailed(error);
        else if (!Peer.Open(Loop.Events, descriptor))
            Abort();
    }

    private void Connected()
    {
        int error = FlowSockets.TakeError(Peer.Descriptor);
        if (error != 0)
        {
            Peer.Close(Loop.Events);
            ConnectFailed(error);
        }
        else if (_phase == GuestFlowPhase.ToSilent)
        {
            Confirm();
        }
        else if (_phase == GuestFlowPhase.ToUnmanaged)
        {
            if ((Out.Repeatable > 0 || Out.Done) && !Out.PumpBehind([]))
                Peer.Failed = true;
            Out.ForgetFirst();
            BeginRelaying();
        }
        else
        {
            SendHeader();
        }
    }

    private void ConnectFailed(int error)
    {
        bool refused = error == ECONNREFUSED;
        if (_phase is GuestFlowPhase.ToUnmanaged or GuestFlowPhase.ToSilent)
        {
            if (refused)
                Loop.Context.Sets.IsRefused(_guestAddress, _destination, _port, Loop.Context.Options.RefusedLifetime);
            Fail(DropReason.Unreachable);
            return;
        }

        PeerState found = Loop.Context.Peers.Failed(_destination, refused);
        if (found == PeerState.Unmanaged)
            ConnectPlainly();
        else if (found == PeerState.Down)
            RetryLater();
        else
            Fail(DropReason.Unreachable, new Win32Exception(error).Message);
    }

    /// <summary>Waits as a SYN would, since the peer's daemon restarts or is away.</summary>
    private void RetryLater()
    {
        _phase = GuestFlowPhase.Retrying;
        _nextAt = Loop.Events.Now + RetryMilliseconds;
    }

    private void SendHeader()
    {
        StreamHeader header = OpeningHeader.Of(Loop.Context, _guest, _guestPort, new(_destination, _port), _isEphemeral);
        Span<byte> bytes = stackalloc byte[StreamHeader.MaximalLength];
        // The agreement with the peer need not wait for this flow.
        if (Loop.Context.Peers.StateOf(_destination) == PeerState.Node)
            Loop.Context.Offload?.Wanted(_destination, Loop.Events.Now);
        _phase = GuestFlowPhase.Answer;
        Deadline = Loop.Events.Now + (long)Loop.Context.Options.AnswerTimeout.TotalMilliseconds;
        Out.KeepFirst();
        if (!header.TryWrite(bytes, out int written))
            Abort();
        else if (!(_isEphemeral ? Out.SendAlone(bytes[..written]) : Out.PumpBehind(bytes[..written])))
            Lost(unread: true);
    }

    private void ReadAnswer()
    {
        // A program of the host may get the bytes yet, and has no use for the header.
        bool carried = _isEphemeral || Out.Pump();
        while (Peer.Readable)
        {
            if (_answer == null)
                _answer = Loop.Blocks.Rent();
            nint count = LibC.Receive(Peer.Descriptor, _answer + _answered, (nuint)(TcpLoop.BlockSize - _answered), MSG_DONTWAIT);
            if (count < 0 && LibC.ShouldRetry)
            {
                Peer.Readable = false;
                break;
            }

            if (count <= 0)
            {
                Lost(count < 0 ? LibC.Error == ECONNRESET : !Out.Done && FlowSockets.Unacknowledged(Peer.Descriptor) > 0);
                return;
            }

            _answered += (int)count;
            HeaderResult result = StreamHeader.TryRead(
                new ReadOnlySpan<byte>(_answer, _answered),
                out StreamHeader answer,
                out int consumed
            );
            if (result == HeaderResult.Incomplete)
                continue;
            Answered(result, answer, consumed);
            return;
        }

        if (!carried || Peer.Failed)
            Lost(unread: !carried);
    }

    /// <summary>Handles a connection that ended before the answer: the peer's daemon is gone, or going. A reset means that it did
    /// not read the guest's bytes, and an orderly end means the same if they were not acknowledged. Then the stream begins again
    /// on another connection.</summary>
    private void Lost(bool unread)
    {
        long now = Loop.Events.Now;
        if (_lostUntil == 0)
            _lostUntil = now + (long)Loop.Context.Options.ConnectTimeout.TotalMilliseconds;
        bool canBegin = Out.CanRepeat && (unread || Out.Repeatable == 0) && _answered == 0;
        if (!canBegin || Guest.Failed || now >= _lostUntil || !Loop.Context.Peers.IsNode(_destination))
        {
            if (!Guest.Failed)
                CutOff("its daemon closed the connection, and may have passed on what the guest sent");
            Abort();
            return;
        }

        Peer.Close(Loop.Events);
        Deadline = _lostUntil;
        // A connection of the pool may have ended long ago.
        if (_ahead)
            Connect();
        else
            RetryLater();
    }

    private void Answered(HeaderResult result, StreamHeader answer, int consumed)
    {
        if (!ResponseHeader.Apply(Loop, _guest, _destination, result, answer))
        {
            Abort();
            return;
        }

        bool isProgram = answer.Status == StreamStatus.HostProgram && (_isEphemeral || !_guest.IsInactiveMember);
        if (isProgram && !_isEphemeral)
            Loop.Context.Announcer.ReachedHostProgram(_destination, _guest);
        if (answer.Status == StreamStatus.NotManaged ? _isEphemeral : isProgram && Out.CanRepeat)
        {
            ConnectToHost();
            return;
        }

        if (answer.Status != StreamStatus.Accepted)
        {
            Loop.Context.Log.Refused(Ipv4.ToAddress(_destination), _port, answer.Status);
            Loop.Context.Sets.IsRefused(_guestAddress, _destination, _port, Loop.Context.Options.RefusedLifetime);
            Abort();
            return;
        }

        RecordPeer(_destination);
        byte* block = _answer;
        _answer = null;
        In.Adopt(block, consumed, _answered - consumed);
        Out.ForgetFirst();
        BeginRelaying();
        // After the answer was passed on, so that this stream does not wait for the connection.
        Loop.Ahead.Prepare(_destination);
    }

    /// <summary>Logs for the operator why the guest sees a reset.</summary>
    private void CutOff(string why) => Loop.Context.Log.CutOff(Ipv4.ToAddress(_destination), _port, why);

    private void Fail(DropReason reason, string? why = null)
    {
        if (why is not null)
            CutOff(why);
        Loop.Context.Usage.Dropped(reason);
        Abort();
    }
}
