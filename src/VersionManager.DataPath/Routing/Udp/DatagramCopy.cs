using VersionManager.Contracts.Wire;

namespace VersionManager.DataPath.Routing.Udp;

/// <summary>Copies of datagrams that have to wait.</summary>
internal static class DatagramCopy
{
    /// <summary>Copies a datagram, and leaves space for a header before it.</summary>
    public static unsafe byte[] WithRoom(byte* payload, int length)
    {
        byte[] copy = new byte[DatagramHeader.Length + length];
        new ReadOnlySpan<byte>(payload, length).CopyTo(copy.AsSpan(DatagramHeader.Length));
        return copy;
    }
}
