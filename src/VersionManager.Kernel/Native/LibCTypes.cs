using System.Buffers.Binary;
using System.Runtime.InteropServices;
using static Tmds.Linux.LibC;

namespace VersionManager.Kernel.Native;

/// <summary>struct sockaddr_in6 of every address of this host.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 4)]
internal readonly struct SocketAddress6(int port)
{
    public const int Size = 28;

    private readonly ushort _family = (ushort)AF_INET6;
    private readonly ushort _port = BinaryPrimitives.ReverseEndianness((ushort)port);
    private readonly uint _flow = 0;
    private readonly ulong _address = 0,
        _restOfAddress = 0;
    private readonly uint _scope = 0;

    /// <summary>Whether the address is <c>::1</c>.</summary>
    public bool IsLoopback => _address == 0 && BinaryPrimitives.ReverseEndianness(_restOfAddress) == 1;
}

/// <summary>struct sockaddr_in, with accessors in host byte order.</summary>
internal struct SocketAddress4
{
    public const int Size = 16;

    private readonly ushort _family;
    private readonly ushort _port;
    private readonly uint _address;
    private readonly ulong _zero;

    public SocketAddress4(uint address, int port)
    {
        _family = (ushort)AF_INET;
        _port = BinaryPrimitives.ReverseEndianness((ushort)port);
        _address = BinaryPrimitives.ReverseEndianness(address);
        _zero = 0;
    }

    private SocketAddress4(ushort family) => _family = family;

    /// <summary>The unspecified address of another family, whose structure is not longer (struct sockaddr_nl).</summary>
    public static SocketAddress4 OfFamily(int family) => new((ushort)family);

    /// <summary>Whether it is an IPv4 address, or the begin of an IPv6 address's structure, whose port is at the same
    /// place.</summary>
    public readonly bool HasPort => _family == (int)AF_INET || _family == (int)AF_INET6;

    public readonly uint Address => BinaryPrimitives.ReverseEndianness(_address);

    public readonly ushort Port => BinaryPrimitives.ReverseEndianness(_port);
}

/// <summary>struct iovec.</summary>
internal unsafe struct IoVector
{
    public void* Base;
    public nuint Length;
}

/// <summary>struct msghdr of 64-bit Linux.</summary>
internal unsafe struct MessageHeader
{
    public SocketAddress4* Name;
    public uint NameLength;
    public IoVector* Vectors;
    public nuint VectorCount;
    public byte* Control;
    public nuint ControlLength;
    public int Flags;
}

/// <summary>struct mmsghdr.</summary>
internal struct MultipleMessage
{
    public MessageHeader Header;
    public uint Length;
}

/// <summary>struct linger.</summary>
internal struct Linger
{
    public int OnOff;
    public int Seconds;
}

/// <summary>struct cmsghdr of 64-bit Linux; data follow.</summary>
internal struct ControlHeader
{
    public nuint Length;
    public int Level;
    public int Type;
}
