using System.Buffers.Binary;
using System.Net;
using System.Text;
using System.Text.Unicode;

namespace VersionManager.Contracts.Wire;

/// <summary>The message on a stream of purpose <see cref="Purpose"/>: what a daemon knows about one application's versions, above
/// all every mark.</summary>
/// <remarks>docs/internals/protocol.md has the layout.</remarks>
/// <param name="Maximal">The highest version that the sending node runs, as a <see cref="VersionCode"/>;
/// <see cref="VersionCode.None"/> if none.</param>
/// <param name="Marks">The marks, at most <see cref="MaximalCount"/>.</param>
public sealed record MarkMessage(ulong Maximal, IReadOnlyList<VersionMark> Marks)
{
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
        + (MaximalCount * (MarkLength + MaximalReasonLength))
        + MarkSignatures.MaximalLength;

    private const byte Format = 6;
    private const int HeadLength = 11;
    private const int WritesLength = 26;
    private const int AddressLength = 4;
    private const int MarkLength = 22;
    private const byte RemoveStateFlag = 1,
        EndsApplicationFlag = 2;

    // The last millisecond that DateTimeOffset can represent.
    private const long LastTime = 253_402_300_799_999;

    /// <summary>The highest version that the sender's gateway writes to.</summary>
    public ulong Written { get; init; } = Maximal;

    /// <summary>The highest version that has every write which the sender's node took.</summary>
    public ulong Complete { get; init; } = Maximal;

    /// <summary>The highest version that reads at the sender's gateway ask first.</summary>
    public ulong Read { get; init; } = Maximal;

    /// <summary>Other nodes that the sender knows to run the application, at most <see cref="MaximalNodes"/>.</summary>
    public IReadOnlyList<IPAddress> Nodes { get; init; } = [];

    /// <summary>The message's bytes.</summary>
    /// <exception cref="InvalidOperationException">There are more than <see cref="MaximalCount"/> marks.</exception>
    public byte[] Write()
    {
        if (Marks.Count > MaximalCount)
            throw new InvalidOperationException($"An application has at most {MaximalCount} tombstones.");
        byte[] buffer = new byte[
            HeadLength + WritesLength + (Nodes.Count * AddressLength) + (Marks.Count * (MarkLength + MaximalReasonLength))
        ];
        buffer[0] = Format;
        BinaryPrimitives.WriteUInt64BigEndian(buffer.AsSpan(1), Maximal);
        BinaryPrimitives.WriteUInt16BigEndian(buffer.AsSpan(9), (ushort)Marks.Count);
        int at = WriteWrites(buffer, HeadLength);
        foreach (VersionMark mark in Marks)
        {
            Span<byte> rest = buffer.AsSpan(at);
            BinaryPrimitives.WriteUInt64BigEndian(rest, mark.Version);
            rest[8] = mark.RemoveState ? RemoveStateFlag : (byte)0;
            if (mark.EndsApplication)
                rest[8] |= EndsApplicationFlag;
            BinaryPrimitives.WriteInt64BigEndian(rest[9..], mark.Since.ToUnixTimeMilliseconds());
            BinaryPrimitives.WriteInt32BigEndian(rest[17..], mark.Turn);
            // Stops before a character that does not fit.
            Utf8.FromUtf16(mark.Reason, rest.Slice(MarkLength, MaximalReasonLength), out _, out int length);
            rest[MarkLength - 1] = (byte)length;
            at += MarkLength + length;
        }
        return [.. buffer.AsSpan(0, at), .. MarkSignatures.Write(Marks)];
    }

    /// <summary>Reads a whole message; null for any other bytes.</summary>
    public static MarkMessage? TryRead(ReadOnlySpan<byte> message)
    {
        if (message.Length < HeadLength || message[0] != Format)
            return null;
        ulong maximal = BinaryPrimitives.ReadUInt64BigEndian(message[1..]);
        int count = BinaryPrimitives.ReadUInt16BigEndian(message[9..]);
        if (count > MaximalCount || !IsVersionOrNone(maximal))
            return null;
        ReadOnlySpan<byte> rest = message[HeadLength..];
        var read = new MarkMessage(maximal, []);
        if (!TryReadWrites(ref rest, ref read))
            return null;
        if (rest.Length < count * MarkLength)
            return null;
        var marks = new VersionMark[count];
        for (int i = 0; i < count; i++)
        {
            if (!TryReadMark(ref rest, out VersionMark? mark))
                return null;
            marks[i] = mark!;
        }
        return MarkSignatures.TryRead(rest, marks) ? read with { Marks = marks } : null;
    }

    private int WriteWrites(Span<byte> buffer, int at)
    {
        BinaryPrimitives.WriteUInt64BigEndian(buffer[at..], Written);
        BinaryPrimitives.WriteUInt64BigEndian(buffer[(at + 8)..], Complete);
        BinaryPrimitives.WriteUInt64BigEndian(buffer[(at + 16)..], Read);
        at += 3 * sizeof(ulong);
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
        if (rest.Length < WritesLength)
            return false;
        ulong written = BinaryPrimitives.ReadUInt64BigEndian(rest),
            complete = BinaryPrimitives.ReadUInt64BigEndian(rest[8..]),
            read = BinaryPrimitives.ReadUInt64BigEndian(rest[16..]);
        int count = BinaryPrimitives.ReadUInt16BigEndian(rest[24..]);
        rest = rest[WritesLength..];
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

    private static bool TryReadMark(ref ReadOnlySpan<byte> rest, out VersionMark? mark)
    {
        mark = null;
        if (rest.Length < MarkLength)
            return false;
        ulong version = BinaryPrimitives.ReadUInt64BigEndian(rest);
        bool removeState = (rest[8] & RemoveStateFlag) != 0,
            endsApplication = (rest[8] & EndsApplicationFlag) != 0;
        long time = BinaryPrimitives.ReadInt64BigEndian(rest[9..]);
        int turn = BinaryPrimitives.ReadInt32BigEndian(rest[17..]);
        int length = rest[MarkLength - 1];
        // Only a version that never comes back loses its state.
        if (
            !VersionCode.IsVersion(version)
            || (rest[8] & ~(RemoveStateFlag | EndsApplicationFlag)) != 0
            || time is < 0 or > LastTime
            || turn < 0
            || (turn > 0 && removeState)
            || length > MaximalReasonLength
            || rest.Length < MarkLength + length
        )
            return false;
        ReadOnlySpan<byte> reason = rest.Slice(MarkLength, length);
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
        rest = rest[(MarkLength + length)..];
        return true;
    }
}
