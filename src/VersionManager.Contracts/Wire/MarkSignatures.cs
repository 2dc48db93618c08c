using System.Buffers.Binary;
using System.Text;
using VersionManager.Contracts.Signing;

namespace VersionManager.Contracts.Wire;

/// <summary>The signatures that follow the marks of a <see cref="MarkMessage"/>.</summary>
/// <remarks>Each has the index of its mark (2 bytes), the signed flags (1), its length (2) and its text. Indexes descend, so
/// that the oldest versions lose their signatures if not all fit.</remarks>
internal static class MarkSignatures
{
    /// <summary>The longest section, in bytes.</summary>
    public const int MaximalLength = 512 << 10;

    private const int HeadLength = 5;
    private const int RemoveStateFlag = 1,
        EndsApplicationFlag = 2;

    public static List<byte> Write(IReadOnlyList<VersionMark> marks)
    {
        List<byte> section = [];
        byte[] head = new byte[HeadLength];
        for (int index = marks.Count - 1; index >= 0; index--)
        {
            if (
                marks[index].Signature is not { } signature
                || section.Count + HeadLength + signature.Value.Length > MaximalLength
            )
                continue;
            BinaryPrimitives.WriteUInt16BigEndian(head, (ushort)index);
            head[2] = (byte)(
                (signature.RemoveState ? RemoveStateFlag : 0) | (signature.EndsApplication ? EndsApplicationFlag : 0)
            );
            BinaryPrimitives.WriteUInt16BigEndian(head.AsSpan(3), (ushort)signature.Value.Length);
            section.AddRange(head);
            section.AddRange(Encoding.ASCII.GetBytes(signature.Value));
        }
        return section;
    }

    /// <summary>Attaches the signatures to their marks; false if the section is malformed.</summary>
    public static bool TryRead(ReadOnlySpan<byte> section, VersionMark[] marks)
    {
        if (section.Length > MaximalLength)
            return false;
        int previous = marks.Length;
        while (section.Length >= HeadLength)
        {
            int index = BinaryPrimitives.ReadUInt16BigEndian(section),
                flags = section[2],
                end = HeadLength + BinaryPrimitives.ReadUInt16BigEndian(section[3..]);
            if (index >= previous || flags > (RemoveStateFlag | EndsApplicationFlag) || end > section.Length)
                return false;
            var signature = new TombstoneSignature(
                marks[index].Turn,
                (flags & RemoveStateFlag) != 0,
                (flags & EndsApplicationFlag) != 0,
                Encoding.Latin1.GetString(section[HeadLength..end])
            );
            if (!signature.IsWellFormed())
                return false;
            marks[index] = marks[index] with { Signature = signature };
            previous = index;
            section = section[end..];
        }
        return section.IsEmpty;
    }
}
