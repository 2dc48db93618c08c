using System.Runtime.InteropServices;

namespace VersionManager.Kernel.Sockets;

/// <summary>Parts of struct tcp_info. Times are in milliseconds, and as coarse as the kernel's tick.</summary>
[StructLayout(LayoutKind.Explicit, Size = 160)]
internal record struct TcpStatus
{
    private const byte Established = 1,
        CloseWait = 8;

    [FieldOffset(0)]
    public byte State;

    /// <summary>The segments in flight; of a listener, the connections in its queue.</summary>
    [FieldOffset(24)]
    public uint Unacknowledged;

    [FieldOffset(44)]
    public uint SinceSent;

    [FieldOffset(52)]
    public uint SinceReceived;

    [FieldOffset(56)]
    public uint SinceAcknowledged;

    [FieldOffset(144)]
    public uint UnsentBytes;

    /// <summary>Counts only segments with payload.</summary>
    [FieldOffset(156)]
    public uint SentSegments;

    public readonly bool CanSend => State is Established or CloseWait;
}
