using Tmds.Linux;
using static Tmds.Linux.LibC;

namespace VersionManager.Kernel.Sockets;

/// <summary>Messages that carry sockets from one process to another. No call blocks.</summary>
internal static unsafe class SocketMessages
{
    private const int MaximalBytes = 32 * 1024,
        MaximalSockets = 253;

    /// <summary>Two connected sockets that keep the boundaries of messages.</summary>
    public static (SharedSocket, SharedSocket) CreatePair()
    {
        int* ends = stackalloc int[2];
        return socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) == 0
            ? (new(ends[0]), new(ends[1]))
            : throw Native.LibC.Failure(errno, "socketpair");
    }

    public static bool IsChannel(SharedSocket socket) =>
        socket.Get<int>(SOL_SOCKET, SO_TYPE) == SOCK_SEQPACKET && socket.PeerName is null;

    public static bool TrySend(SharedSocket channel, byte[] content, IReadOnlyList<SharedSocket> sockets)
    {
        int size = sockets.Count * sizeof(int);
        fixed (
            byte* bytes = content,
                control = new byte[CMSG_SPACE(size)]
        )
        {
            iovec vector = new() { iov_base = bytes, iov_len = content.Length };
            msghdr message = new()
            {
                msg_iov = &vector,
                msg_iovlen = 1,
                msg_control = control,
                msg_controllen = CMSG_SPACE(size),
            };
            cmsghdr* header = CMSG_FIRSTHDR(&message);
            *header = new()
            {
                cmsg_len = CMSG_LEN(size),
                cmsg_level = SOL_SOCKET,
                cmsg_type = SCM_RIGHTS,
            };
            for (int index = 0; index < sockets.Count; index++)
                ((int*)CMSG_DATA(header))[index] = sockets[index].Descriptor;
            return (int)sendmsg(channel.Descriptor, &message, MSG_DONTWAIT | MSG_NOSIGNAL) == content.Length;
        }
    }

    /// <summary>The next message; empty if there is none, or the other end is closed.</summary>
    /// <param name="channel">An end of a pair.</param>
    /// <param name="sockets">Gets the message's sockets; null makes the kernel close them.</param>
    public static byte[] Receive(SharedSocket channel, List<SharedSocket>? sockets)
    {
        int space = sockets is null ? 0 : CMSG_SPACE(MaximalSockets * sizeof(int));
        byte[] content = new byte[MaximalBytes];
        fixed (
            byte* bytes = content,
                control = new byte[space]
        )
        {
            iovec vector = new() { iov_base = bytes, iov_len = content.Length };
            msghdr message = new()
            {
                msg_iov = &vector,
                msg_iovlen = 1,
                msg_control = control,
                msg_controllen = space,
            };
            int length = (int)recvmsg(channel.Descriptor, &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
            cmsghdr* header = length < 0 ? null : CMSG_FIRSTHDR(&message);
            int count = header == null ? 0 : ((int)header->cmsg_len - CMSG_LEN(0)) / sizeof(int);
            for (int index = 0; index < count; index++)
                sockets!.Add(new(((int*)CMSG_DATA(header))[index]));
            return content[..Math.Max(length, 0)];
        }
    }
}
