using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace VersionManager.Contracts;

/// <summary>
/// A guest's address on the node's side of its link. It has the same ones'-complement sum as the host's address (the idea of RFC
/// 6296), so that rewriting one into the other keeps every checksum valid, also those inside ICMP errors.
/// </summary>
public static class PrivateAddress
{
    /// <summary>The highest slot; slots begin at 1.</summary>
    public const int MaximalSlot = 63;

    // A range has 64 values in its upper half: that is the slot, and the lower half corrects the checksum.
    private const int RangePrefix = 10;

    private static readonly IPNetwork Shared = IPNetwork.Parse(WellKnown.PrivateRange),
        Alternate = IPNetwork.Parse(WellKnown.AlternatePrivateRange);

    /// <summary>The private address of <paramref name="slot"/> on a host.</summary>
    /// <param name="host">The host's IPv4 address.</param>
    /// <param name="slot">1 to <see cref="MaximalSlot"/>.</param>
    /// <exception cref="ArgumentException">The host's address is not an IPv4 address.</exception>
    /// <exception cref="ArgumentOutOfRangeException">There is no such slot.</exception>
    public static IPAddress Of(IPAddress host, int slot) => In(RangeOf(host), host, slot);

    /// <summary>The range of a host's private addresses. It never contains the host's own address.</summary>
    public static IPNetwork RangeOf(IPAddress host) => Shared.Contains(host) ? Alternate : Shared;

    /// <summary>The address from which a slot's hardware addresses are derived. It must not change: running guests know
    /// them.</summary>
    public static IPAddress HardwareBaseOf(IPAddress host, int slot) => In(Shared, host, slot);

    /// <summary>Every private address of a host's guests.</summary>
    /// <exception cref="ArgumentException">As for <see cref="Of"/>.</exception>
    public static IEnumerable<IPAddress> AllOf(IPAddress host) => Enumerable.Range(1, MaximalSlot).Select(slot => Of(host, slot));

    /// <summary>The slot whose private address this is, on any host.</summary>
    public static int SlotOf(IPAddress address) => (int)((ToUInt32(address) >> 16) & MaximalSlot);

    /// <summary>
    /// The first of the host's own networks that a private address of its guests is in: traffic for that network would reach a
    /// guest, and the guest's the network. Null where there is none. A network that is wider than the private range does not
    /// count, such as that of the default route: the guest's own route is more exact.
    /// </summary>
    /// <param name="host">The host's IPv4 address.</param>
    /// <param name="networks">The destinations of the host's routes, as <c>ip route</c> writes them; others do not count.</param>
    public static string? FindOverlap(IPAddress host, IEnumerable<string> networks)
    {
        uint[] guests = [.. AllOf(host).Select(ToUInt32)];
        return networks.FirstOrDefault(text =>
        {
            string[] parts = text.Split('/');
            int prefix = 32;
            if (
                !IPAddress.TryParse(parts[0], out IPAddress? first)
                || first.AddressFamily != AddressFamily.InterNetwork
                || (parts.Length > 1 && !int.TryParse(parts[1], out prefix))
                || prefix is < RangePrefix or > 32
            )
                return false;
            uint mask = uint.MaxValue << (32 - prefix);
            return guests.Any(guest => (guest & mask) == (ToUInt32(first) & mask));
        });
    }

    private static IPAddress In(IPNetwork range, IPAddress host, int slot)
    {
        if (slot is < 1 or > MaximalSlot)
            throw new ArgumentOutOfRangeException(nameof(slot), slot, $"Slots are 1 to {MaximalSlot}.");
        uint address = ToUInt32(host);
        uint sum = Fold((address >> 16) + (address & 0xffff));
        uint upper = (ToUInt32(range.BaseAddress) >> 16) + (uint)slot;
        uint lower = sum > upper ? sum - upper : sum + 0xffff - upper;
        return ToAddress((upper << 16) | lower);
    }

    private static uint Fold(uint sum) => (sum & 0xffff) + (sum >> 16);

    private static uint ToUInt32(IPAddress address) =>
        address.AddressFamily == AddressFamily.InterNetwork
            ? BinaryPrimitives.ReadUInt32BigEndian(address.GetAddressBytes())
            : throw new ArgumentException($"{address} is not an IPv4 address.", nameof(address));

    private static IPAddress ToAddress(uint address)
    {
        byte[] bytes = new byte[4];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, address);
        return new IPAddress(bytes);
    }
}
