using System.Buffers.Binary;
using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using System.Text;
using VersionManager.Kernel.Native;
using static Tmds.Linux.LibC;

namespace VersionManager.Kernel.Networking;

/// <summary>
/// Queries interfaces, and gives them names, addresses and routes, by ioctl. A User-mode Linux guest configures its interface
/// while it boots, where starting <c>ip</c> a few times would take longer than the rest of the boot.
/// </summary>
internal static unsafe class InterfaceCalls
{
    private const int EthernetTool = 0x8946;
    private const int NameLength = 16,
        RequestLength = 40,
        RouteLength = 120;
    private const short Up = 1;

    /// <summary>Whether there is an interface of this name.</summary>
    public static bool Exists(string name) =>
        Directory.Exists("/sys/class/net/" + name)
        || File.ReadAllText("/proc/net/dev").Contains(name + ":", StringComparison.Ordinal);

    /// <summary>Whether there is an interface with this number.</summary>
    public static bool Exists(int index)
    {
        Span<byte> request = stackalloc byte[RequestLength];
        request.Clear();
        BinaryPrimitives.WriteInt32LittleEndian(request[NameLength..], index);
        using Socket socket = NewSocket();
        fixed (byte* first = request)
            return LibC.Control((int)socket.Handle, SIOCGIFNAME, first) == 0;
    }

    public static void Rename(string from, string to) => Call(SIOCSIFNAME, from, Encoding.ASCII.GetBytes(to));

    public static void BringUp(string name)
    {
        short flags = BinaryPrimitives.ReadInt16LittleEndian(Call(SIOCGIFFLAGS, name));
        Call(SIOCSIFFLAGS, name, BitConverter.GetBytes((short)(flags | Up)));
    }

    public static void Address(string name, IPAddress address, int prefixLength, int mtu)
    {
        Call(SIOCSIFMTU, name, BitConverter.GetBytes(mtu));
        Call(SIOCSIFADDR, name, SocketAddressOf(address));
        Call(SIOCSIFNETMASK, name, SocketAddressOf(Ipv4.ToAddress(prefixLength == 0 ? 0 : uint.MaxValue << (32 - prefixLength))));
    }

    /// <summary>A route to one address, straight through an interface, or by a gateway behind it.</summary>
    public static void HostRoute(string name, IPAddress address, IPAddress? gateway = null) =>
        AddRouteTo(address, IPAddress.Broadcast, gateway, name);

    public static void DefaultRoute(IPAddress gateway) => AddRouteTo(IPAddress.Any, IPAddress.Any, gateway, null);

    private static void AddRouteTo(IPAddress destination, IPAddress mask, IPAddress? gateway, string? name)
    {
        const short up = 1,
            viaGateway = 2,
            toHost = 4;
        short flags = (short)(up | (gateway is null ? 0 : viaGateway) | (mask.Equals(IPAddress.Broadcast) ? toHost : 0));
        Span<byte> route = stackalloc byte[RouteLength];
        Span<byte> device = stackalloc byte[NameLength];
        route.Clear();
        device.Clear();
        SocketAddressOf(destination).CopyTo(route[8..]);
        SocketAddressOf(gateway ?? IPAddress.Any).CopyTo(route[24..]);
        SocketAddressOf(mask).CopyTo(route[40..]);
        BinaryPrimitives.WriteInt16LittleEndian(route[56..], flags);
        Encoding.ASCII.GetBytes(name ?? "", device);
        using Socket socket = NewSocket();
        fixed (
            byte* first = route,
                deviceName = device
        )
        {
            if (name is not null)
                *(byte**)(first + 88) = deviceName;
            LibC.Check(LibC.Control((int)socket.Handle, SIOCADDRT, first), $"route to {destination}");
        }
    }

    /// <summary>The number of the interface of this name; null when there is none.</summary>
    public static int? Index(string name)
    {
        try
        {
            return BinaryPrimitives.ReadInt32LittleEndian(Call(SIOCGIFINDEX, name));
        }
        catch (Win32Exception error) when (error.NativeErrorCode == ENODEV)
        {
            return null;
        }
    }

    /// <summary>Whether the interface's packets have Ethernet headers.</summary>
    public static bool IsEthernet(string name)
    {
        const short ethernet = 1;
        return BinaryPrimitives.ReadInt16LittleEndian(Call(SIOCGIFHWADDR, name)) == ethernet;
    }

    /// <summary>Whether the interface is one end of a veth pair.</summary>
    public static bool IsVeth(string name)
    {
        const int getDriver = 3,
            driver = 4,
            driverLength = 32,
            length = 196;
        byte* information = stackalloc byte[length];
        new Span<byte>(information, length).Clear();
        *(int*)information = getDriver;
        Call(EthernetTool, name, BitConverter.GetBytes((ulong)information));
        return new ReadOnlySpan<byte>(information + driver, driverLength).StartsWith("veth\0"u8);
    }

    /// <summary>Makes the terminal behind a descriptor pass bytes unchanged: a console is the guest's log, not a
    /// screen.</summary>
    public static void PassBytesUnchanged(int descriptor)
    {
        const int outputFlags = 4;
        byte* terminal = stackalloc byte[64];
        if (LibC.Control(descriptor, TCGETS, terminal) != 0)
            return;
        *(uint*)(terminal + outputFlags) &= ~OPOST;
        _ = LibC.Control(descriptor, TCSETS, terminal);
    }

    /// <summary>Passes a <c>struct ifreq</c> with a value to the kernel, and returns the value that it has afterwards.</summary>
    private static byte[] Call(int request, string name, ReadOnlySpan<byte> value = default)
    {
        byte[] buffer = new byte[RequestLength];
        if (name.Length >= NameLength)
            throw new ArgumentException($"'{name}' is too long for an interface's name.", nameof(name));
        Encoding.ASCII.GetBytes(name, buffer);
        value.CopyTo(buffer.AsSpan(NameLength));
        using Socket socket = NewSocket();
        fixed (byte* first = buffer)
            LibC.Check(LibC.Control((int)socket.Handle, request, first), $"interface {name}");
        return buffer[NameLength..];
    }

    // struct sockaddr_in: the family, no port, the address.
    private static byte[] SocketAddressOf(IPAddress address) => [2, 0, 0, 0, .. address.GetAddressBytes()];

    private static Socket NewSocket() => new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
}
