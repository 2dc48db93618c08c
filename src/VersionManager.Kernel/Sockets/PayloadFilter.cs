using VersionManager.Kernel.Native;
using static Tmds.Linux.LibC;

namespace VersionManager.Kernel.Sockets;

/// <summary>Makes a TCP socket drop incoming payload. Acknowledgments pass, and the peer retransmits the rest.</summary>
internal static unsafe class PayloadFilter
{
    public static void Attach(SharedSocket socket)
    {
        // The packet starts at the TCP header, whose length in words is in the upper half of byte 12.
        FilterInstruction* program = stackalloc FilterInstruction[]
        {
            new(FilterCode.LoadByte, 12),
            new(FilterCode.And, 0xf0),
            new(FilterCode.ShiftRight, 2),
            new(FilterCode.CopyToIndex),
            new(FilterCode.LoadLength),
            new(FilterCode.JumpIfAboveIndex, ifTrue: 1),
            new(FilterCode.Return, uint.MaxValue),
            new(FilterCode.Return, 0),
        };
        socket.Set(SOL_SOCKET, SO_ATTACH_FILTER, new FilterProgram(8, program));
    }

    public static void Detach(SharedSocket socket) => socket.Set(SOL_SOCKET, SO_DETACH_FILTER, 0);
}
