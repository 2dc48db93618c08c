using System.Buffers;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace VersionManager.Recipes.Os;

/// <summary>A part of a file and of its copy, in bytes.</summary>
public readonly partial record struct FileRange(long Offset, long End)
{
    private const int Block = 256 << 10,
        Longest = 32 << 20;

    /// <summary>Divides the rest of a file among threads. An empty file has one range.</summary>
    public static IEnumerable<FileRange> Split(long offset, long size) =>
        Enumerable
            .Range(0, (int)(Math.Max(0, size - offset) / Longest) + 1)
            .Select(index => offset + (long)index * Longest)
            .Select(start => new FileRange(start, Math.Min(size, start + Longest)));

    /// <summary>Copies within the kernel, as a reflink if the file system has them, and starts the write to the disk.</summary>
    /// <returns>False if the source is shorter, or on another file system.</returns>
    public bool TryCopy(SafeFileHandle source, SafeFileHandle copy)
    {
        const uint StartWriting = 2;
        for (long from = Offset, to = Offset; from < End; )
        {
            if (CopyRange(source, ref from, copy, ref to, (nuint)(End - from), 0) <= 0)
                return false;
        }
        // The caller's flush reports a failure.
        _ = SyncRange(copy, Offset, End - Offset, StartWriting);
        return true;
    }

    /// <summary>Writes the blocks that differ. Returns false if the source is shorter, or if it may not write.</summary>
    public bool TryRepair(SafeFileHandle source, SafeFileHandle copy, bool mayWrite)
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(2 * Block);
        try
        {
            for (long offset = Offset; offset < End; )
            {
                int count = RandomAccess.Read(source, buffer.AsSpan(0, (int)Math.Min(Block, End - offset)), offset);
                if (count == 0)
                    return false;
                Span<byte> wanted = buffer.AsSpan(0, count);
                if (!wanted.SequenceEqual(buffer.AsSpan(Block, RandomAccess.Read(copy, buffer.AsSpan(Block, count), offset))))
                {
                    if (!mayWrite)
                        return false;
                    RandomAccess.Write(copy, wanted, offset);
                }
                offset += count;
            }
            return true;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    [LibraryImport("libc.so.6", EntryPoint = "copy_file_range")]
    private static partial nint CopyRange(
        SafeFileHandle source,
        ref long from,
        SafeFileHandle copy,
        ref long to,
        nuint count,
        uint flags
    );

    [LibraryImport("libc.so.6", EntryPoint = "sync_file_range")]
    private static partial int SyncRange(SafeFileHandle file, long offset, long count, uint flags);
}
