using System.Globalization;
using VersionManager.Contracts;

namespace VersionManager.DataPath.Routes;

/// <summary>
/// A port that the kernel gives a program which asks for any. A server with such a port tells others which one it is, and
/// registers none.
/// </summary>
internal static class EphemeralPort
{
    /// <summary>The lowest, by the kernel's default (<c>net.ipv4.ip_local_port_range</c>).</summary>
    public const int First = 32768;

    /// <summary>The highest.</summary>
    public const int Last = 60999;

    /// <summary>All of them, as nft writes a range.</summary>
    public static string Range { get; } = string.Create(CultureInfo.InvariantCulture, $"{First}-{Last}");

    /// <summary>The purpose of streams to such a port, in their header: if no guest has the port, a program of the host
    /// may.</summary>
    public static ReadOnlySpan<byte> Purpose => "ephemeral"u8;

    /// <summary>Whether <paramref name="port"/> is one, and neither registered nor a port of the sending shadow.</summary>
    public static bool IsUnregistered(RouteTable table, int port, RouteGuest sender) =>
        port is >= First and <= Last && table.OwnerOf(TransportProtocol.Tcp, port, sender.ApplicationEntry.Id) is null;
}
