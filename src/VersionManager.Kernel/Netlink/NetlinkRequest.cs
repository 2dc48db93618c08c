using System.Buffers.Binary;
using VersionManager.Kernel.Native;
using static Tmds.Linux.LibC;

namespace VersionManager.Kernel.Netlink;

/// <summary>Has the kernel change one thing by netlink, in the network namespace of the calling thread.</summary>
internal static unsafe class NetlinkRequest
{
    /// <summary>Whom a request is for: rtnetlink or nfnetlink (<c>linux/netlink.h</c>).</summary>
    public const int Routing = 0,
        Netfilter = 12;

    /// <summary>Flags of requests that make something: where it is not there yet, and only there.</summary>
    public const ushort Create = 0x400,
        Exclusive = 0x200;

    /// <summary>Set in the type of an attribute that has attributes.</summary>
    public const ushort Nested = 0x8000;

    private const int HeaderLength = 16,
        AnswerLength = 256;
    private const ushort Request = 1,
        Acknowledge = 4;

    /// <summary>Sends a request and waits for the kernel's answer.</summary>
    /// <param name="protocol">Whom it is for.</param>
    /// <param name="type">The message type.</param>
    /// <param name="content">What follows the message's header.</param>
    /// <param name="flags">Flags besides those that every request has.</param>
    /// <returns>0, or the number of the error.</returns>
    public static int Send(int protocol, ushort type, ReadOnlySpan<byte> content, ushort flags = 0)
    {
        int socket = LibC.Socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, protocol);
        if (socket < 0)
            return LibC.Error;
        int error = SendOn(socket, type, content, flags);
        _ = LibC.Close(socket);
        return error;
    }

    /// <summary>As <see cref="Send"/>, on a socket that stays open.</summary>
    public static int SendOn(int socket, ushort type, ReadOnlySpan<byte> content, ushort flags = 0)
    {
        byte[] message = Message(type, (ushort)(Request | Acknowledge | flags), content);
        byte* answer = stackalloc byte[AnswerLength];
        fixed (byte* first = message)
        {
            if (LibC.Send(socket, first, (nuint)message.Length, 0) < 0 || LibC.Receive(socket, answer, AnswerLength, 0) < 0)
                return LibC.Error;
        }

        // An acknowledgement is an error message with the number 0.
        return -*(int*)(answer + HeaderLength);
    }

    /// <summary>A message with its header.</summary>
    public static byte[] Message(ushort type, ushort flags, ReadOnlySpan<byte> content)
    {
        byte[] message = [.. new byte[HeaderLength], .. content];
        BinaryPrimitives.WriteInt32LittleEndian(message, message.Length);
        BinaryPrimitives.WriteUInt16LittleEndian(message.AsSpan(4), type);
        BinaryPrimitives.WriteUInt16LittleEndian(message.AsSpan(6), flags);
        return message;
    }

    /// <summary>An attribute, filled up to a multiple of 4 bytes.</summary>
    public static byte[] Attribute(ushort type, ReadOnlySpan<byte> content)
    {
        byte[] attribute = new byte[4 + (content.Length + 3) / 4 * 4];
        BinaryPrimitives.WriteUInt16LittleEndian(attribute, (ushort)(4 + content.Length));
        BinaryPrimitives.WriteUInt16LittleEndian(attribute.AsSpan(2), type);
        content.CopyTo(attribute.AsSpan(4));
        return attribute;
    }
}
