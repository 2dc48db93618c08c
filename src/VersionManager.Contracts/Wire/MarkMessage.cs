using System.Buffers.Binary;
using System.Net;
using System.Text;
using System.Text.Unicode;

namespace VersionManager.Contracts.Wire;

/// <summary>The message on a stream of purpose <see cref="Purpose"/>: what a daemon knows about one application's versions, above
/// all every mark.</summary>
/// <remarks>
/// Layout, big-endian: format (1 byte); the sender's maximal version (8; 0 for none); number of marks (2); from format 3 on
/// <see cref="Written"/> (8), <see cref="Complete"/> (8), from format 5 on <see cref="Read"/> (8), number of nodes (2), and their
/// IPv4 addresses (4 each); each mark: version code (8), flags (1; bit 0: state is to be deleted; from format 4 on bit 1:
/// <see cref="VersionMark.EndsApplication"/>), milliseconds since 1970 (8), from format 2 on the turn (4), length of the reason
/// (1), the reason in UTF-8. Format 1 holds marks of the kind <see cref="MarkKind.Obsolete"/> only. From format 6 on,
/// <see cref="MarkSignatures"/> follow.
/// </remarks>
/// <param name="Maximal">The highest version that the sending node runs, as a <see cref="VersionCode"/>;
/// <see cref="VersionCode.None"/> if none.</param>
/// <param name="Marks">The marks, at most <see cref="MaximalCount"/>.</param>
/// <param name="Format">The message's format: 1 to <see cref="LatestFormat"/>.</param>
public sealed record MarkMessage(ulong Maximal, IReadOnlyList<VersionMark> Marks, int Format = MarkMessage.LatestFormat)
{
    /// <summary>The latest format. A node that does not know it knows one before.</summary>
    public const int LatestFormat = 6;

    /// <summary>The stream's purpose.</summary>
    public const string Purpose = "marks";

    /// <summary>The most marks that one application has.</summary>
    public const int MaximalCount = 1024;

    /// <summary>The most nodes that a message names.</summary>
    public const int MaximalNodes = 256;

    /// <summary>The longest reason, in bytes of UTF-8; longer ones are cut.</summary>
    public const int MaximalReasonLength = 200;

    /// <summary>The longest message, in bytes.</summary>
    public const int MaximalLength =
        HeadLength
        + WritesLength
        + (MaximalNodes * AddressLength)
        + (MaximalCount * (MarkLength + TurnLength + MaximalReasonLength))
        + MarkSignatures.MaximalLength;

    private const int HeadLength = 11;
    private const int WritesLength = 26;
    private const int AddressLength = 4;
    private const int MarkLength = 18;
    private const int TurnLength = 4;
    private const byte RemoveStateFlag = 1,
        EndsApplicationFlag = 2;

    // The last millisecond that DateTimeOffset can represent.
    private const long LastTime = 253_402_300_799_999;

    /// <summary>The highest version that the sender's gateway writes to. Daemons before format 3 do not say it: then it is their
    /// maximal version.</summary>
    public ulong Written { get; init; } = Maximal;

    /// <summary>The highest version that has every write which the sender's node took; as <see cref="Written"/>.</summary>
    public ulong Complete { get; init; } = Maximal;

    /// <summary>The highest version that reads at the sender's gateway ask first; as <see cref="Written"/>. Before format 5, it
    /// is <see cref="Complete"/>.</summary>
    public ulong Read { get; init; } = Maximal;

    /// <summary>Other nodes that the sender knows to run the application, at most <see cref="MaximalNodes"/>.</summary>
    public IReadOnlyList<IPAddress> Nodes { get; init; } = [];

    /// <summary>The message's bytes.</summary>
    /// <exception cref="InvalidOperationException">There are more than <see cref="MaximalCount"/> marks.</exception>
    public byte[] Write()
    {
        IReadOnlyList<VersionMark> marks = Format > 1 ? Marks : [.. Marks.Where(mark => mark.Kind == MarkKind.Obsolete)];
        if (marks.Count > MaximalCount)
            throw new InvalidOperationException($"An application has at most {MaximalCount} tombstones.");
        byte[] buffer = new byte[
            HeadLength
                + WritesLength
                + (Nodes.Count * AddressLength)
                + (marks.Count * (MarkLength + TurnLength + MaximalReasonLength))
        ];
        buffer[0] = (byte)Format;
        BinaryPrimitives.WriteUInt64BigEndian(buffer.AsSpan(1), Maximal);
        BinaryPrimitives.WriteUInt16BigEndian(buffer.AsSpan(9), (ushort)marks.Count);
        int at = Format > 2 ? WriteWrites(buffer, HeadLength) : HeadLength,
            head = LengthOf(Format);
        foreach (VersionMark mark in marks)
        {
            Span<byte> rest = buffer.AsSpan(at);
            BinaryPrimitives.WriteUInt64BigEndian(rest, mark.Version);
            rest[8] = mark.RemoveState ? RemoveStateFlag : (byte)0;
            if (Format > 3 && mark.EndsApplication)
                rest[8] |= EndsApplicationFlag;
            BinaryPrimitives.WriteInt64BigEndian(rest[9..], mark.Since.ToUnixTimeMilliseconds());
            if (Format > 1)
                BinaryPrimitives.WriteInt32BigEndian(rest[17..], mark.Turn);
            // Stops before a character that does not fit.
            Utf8.FromUtf16(mark.Reason, rest.Slice(head, MaximalReasonLength), out _, out int length);
            rest[head - 1] = (byte)length;
            at += head + length;
        }
        return Format > 5 ? [.. buffer.AsSpan(0, at), .. MarkSignatures.Write(marks)] : buffer[..at];
    }

    /// <summary>Reads a whole message; null for any other bytes.</summary>
    public static MarkMessage? TryRead(ReadOnlySpan<byte> message)
    {
        if (message.Length < HeadLength || message[0] is < 1 or > LatestFormat)
            return null;
        ulong maximal = BinaryPrimitives.ReadUInt64BigEndian(message[1..]);
        int count = BinaryPrimitives.ReadUInt16BigEndian(message[9..]);
        if (count > MaximalCount || !IsVersionOrNone(maximal))
            return null;
        ReadOnlySpan<byte> rest = message[HeadLength..];
        var read = new MarkMessage(maximal, [], message[0]);
        if (message[0] > 2 && !TryReadWrites(ref rest, ref read))
            return null;
        if (rest.Length < count * LengthOf(message[0]))
            return null;
        var marks = new VersionMark[count];
        for (int i = 0; i < count; i++)
        {
            if (!TryReadMark(ref rest, message[0], out VersionMark? mark))
                return null;
            marks[i] = mark!;
        }
        bool isComplete = read.Format > 5 ? MarkSignatures.TryRead(rest, marks) : rest.IsEmpty;
        return isComplete ? read with { Marks = marks } : null;
    }

    private int WriteWrites(Span<byte> buffer, int at)
    {
        BinaryPrimitives.WriteUInt64BigEndian(buffer[at..], Written);
        BinaryPrimitives.WriteUInt64BigEndian(buffer[(at + 8)..], Complete);
        at += 2 * sizeof(ulong);
        if (Format > 4)
        {
            BinaryPrimitives.WriteUInt64BigEndian(buffer[at..], Read);
            at += sizeof(ulong);
        }
        BinaryPrimitives.WriteUInt16BigEndian(buffer[at..], (ushort)Nodes.Count);
        at += sizeof(ushort);
        foreach (IPAddress node in Nodes)
        {
            node.TryWriteBytes(buffer[at..], out _);
            at += AddressLength;
        }
        return at;
    }

    private static bool TryReadWrites(ref ReadOnlySpan<byte> rest, ref MarkMessage message)
    {
        int length = message.Format > 4 ? WritesLength : WritesLength - sizeof(ulong);
        if (rest.Length < length)
            return false;
        ulong written = BinaryPrimitives.ReadUInt64BigEndian(rest),
            complete = BinaryPrimitives.ReadUInt64BigEndian(rest[8..]),
            read = message.Format > 4 ? BinaryPrimitives.ReadUInt64BigEndian(rest[16..]) : complete;
        int count = BinaryPrimitives.ReadUInt16BigEndian(rest[(length - sizeof(ushort))..]);
        rest = rest[length..];
        if (
            !IsVersionOrNone(written)
            || !IsVersionOrNone(complete)
            || !IsVersionOrNone(read)
            || count > MaximalNodes
            || rest.Length < count * AddressLength
        )
            return false;
        var nodes = new IPAddress[count];
        for (int i = 0; i < count; i++)
            nodes[i] = new IPAddress(rest.Slice(i * AddressLength, AddressLength));
        rest = rest[(count * AddressLength)..];
        message = message with { Written = written, Complete = complete, Read = read, Nodes = nodes };
        return true;
    }

    private static bool IsVersionOrNone(ulong code) => code == VersionCode.None || VersionCode.IsVersion(code);

    /// <summary>The length of a mark without its reason.</summary>
    private static int LengthOf(int format) => format > 1 ? MarkLength + TurnLength : MarkLength;

    private static bool TryReadMark(ref ReadOnlySpan<byte> rest, int format, out VersionMark? mark)
    {
        mark = null;
        int head = LengthOf(format);
        if (rest.Length < head)
            return false;
        ulong version = BinaryPrimitives.ReadUInt64BigEndian(rest);
        int known = format > 3 ? RemoveStateFlag | EndsApplicationFlag : RemoveStateFlag;
        bool removeState = (rest[8] & RemoveStateFlag) != 0,
            endsApplication = (rest[8] & EndsApplicationFlag) != 0;
        long time = BinaryPrimitives.ReadInt64BigEndian(rest[9..]);
        int turn = format > 1 ? BinaryPrimitives.ReadInt32BigEndian(rest[17..]) : 0;
        int length = rest[head - 1];
        // Only a version that never comes back loses its state.
        if (
            !VersionCode.IsVersion(version)
            || (rest[8] & ~known) != 0
            || time is < 0 or > LastTime
            || turn < 0
            || (turn > 0 && removeState)
            || length > MaximalReasonLength
            || rest.Length < head + length
        )
            return false;
        ReadOnlySpan<byte> reason = rest.Slice(head, length);
        if (!Utf8.IsValid(reason))
            return false;
        mark = new VersionMark(
            version,
            removeState,
            DateTimeOffset.FromUnixTimeMilliseconds(time),
            length == 0 ? null : Encoding.UTF8.GetString(reason),
            turn
        )
        {
            EndsApplication = endsApplication,
        };
        rest = rest[(head + length)..];
        return true;
    }
}
