using System.Buffers.Binary;

namespace VersionManager.Kernel.Netlink;

/// <summary>Tells the kernel's notices of removals from those of additions, which are far more frequent and harmless. Of
/// additions, three matter: routes to networks, which guests get too, routing rules, which may overtake the daemon's, and other
/// firewalls' rules and policies, which may restrict clients.</summary>
internal static class ChangeMessages
{
    private const int HeaderLength = 16;

    // linux/rtnetlink.h.
    private const ushort NewLink = 16,
        RemovedLink = 17,
        RemovedAddress = 21,
        NewRoute = 24,
        RemovedRoute = 25,
        NewRule = 32,
        RemovedRule = 33,
        NewSettings = 80;

    // linux/netfilter/nf_tables.h, of the subsystem in linux/netfilter/nfnetlink.h.
    private const ushort Nftables = 10 << 8,
        RemovedTable = Nftables | 2,
        NewChain = Nftables | 3,
        RemovedChain = Nftables | 5,
        NewNftRule = Nftables | 6,
        RemovedNftRule = Nftables | 8,
        RemovedSet = Nftables | 11,
        RemovedElements = Nftables | 14;

    /// <summary>Whether any of the messages reports a removal, an interface taken down, a changed setting, a new rule, or
    /// a new route to a network.</summary>
    public static bool AreOfInterest(ReadOnlySpan<byte> messages)
    {
        while (messages.Length >= HeaderLength)
        {
            int length = BinaryPrimitives.ReadInt32LittleEndian(messages);
            if (length < HeaderLength || length > messages.Length)
                return true;
            if (IsOfInterest(BinaryPrimitives.ReadUInt16LittleEndian(messages[4..]), messages[HeaderLength..length]))
                return true;
            messages = messages[Math.Min(messages.Length, (length + 3) & ~3)..];
        }
        return false;
    }

    private static bool IsOfInterest(ushort type, ReadOnlySpan<byte> content) =>
        type switch
        {
            RemovedLink or RemovedAddress or RemovedRoute or NewRule or RemovedRule => true,
            RemovedTable or RemovedChain or RemovedNftRule or RemovedSet => true,
            // The daemon itself removes elements all the time; missing ones are found by the periodic check.
            RemovedElements => false,
            NewChain or NewNftRule => !IsOfOwnTable(content),
            NewLink => IsTakenDown(content),
            NewRoute => IsToNetwork(content),
            NewSettings => IsOfAllInterfaces(content),
            _ => false,
        };

    // struct nfgenmsg, then the first attribute: the table's name.
    private static bool IsOfOwnTable(ReadOnlySpan<byte> content) => content.Length > 8 && content[8..].StartsWith("vm"u8);

    // struct ifinfomsg: the flags at 8, the mask of changed flags at 12; all bits are set for a new interface.
    private static bool IsTakenDown(ReadOnlySpan<byte> content)
    {
        const uint up = 1;
        if (content.Length < 16)
            return true;
        uint flags = BinaryPrimitives.ReadUInt32LittleEndian(content[8..]),
            changed = BinaryPrimitives.ReadUInt32LittleEndian(content[12..]);
        return changed != uint.MaxValue && (changed & up) != 0 && (flags & up) == 0;
    }

    // struct rtmsg: the prefix's length at 1, the type at 7. Each guest that starts adds a route to one address.
    private static bool IsToNetwork(ReadOnlySpan<byte> content)
    {
        const byte unicast = 1;
        return content.Length < 8 || (content[1] < 32 && content[7] == unicast);
    }

    // struct netconfmsg, then the first attribute: an interface's index, or -1 for all.
    private static bool IsOfAllInterfaces(ReadOnlySpan<byte> content) =>
        content.Length < 12 || BinaryPrimitives.ReadInt32LittleEndian(content[8..]) == -1;
}
