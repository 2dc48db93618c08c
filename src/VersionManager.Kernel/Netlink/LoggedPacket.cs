using System.Buffers.Binary;

namespace VersionManager.Kernel.Netlink;

/// <summary>A packet that a rule logged.</summary>
/// <param name="Bytes">The packet, from its IP header on.</param>
/// <param name="Interface">The index of the interface on which it arrived; 0 if there is none.</param>
/// <param name="LinkHeader">Its link-layer header; empty if the interface has none.</param>
/// <param name="IsAtInput">Whether it was logged at the input hook, on its way to the host's own sockets.</param>
public sealed record LoggedPacket(byte[] Bytes, int Interface, byte[] LinkHeader, bool IsAtInput)
{
    /// <summary>Reads the attributes of a log message (<c>enum nfulnl_attr_type</c>).</summary>
    internal static LoggedPacket Of(ReadOnlySpan<byte> attributes)
    {
        const ushort header = 1,
            arrivedOn = 4,
            payload = 9,
            linkHeader = 16;
        const byte inputHook = 1;
        return new LoggedPacket(
            FlowDump.Find(attributes, payload).ToArray(),
            BinaryPrimitives.TryReadInt32BigEndian(FlowDump.Find(attributes, arrivedOn), out int index) ? index : 0,
            FlowDump.Find(attributes, linkHeader).ToArray(),
            IsAtInput: FlowDump.Find(attributes, header) is [_, _, inputHook, ..]
        );
    }
}
