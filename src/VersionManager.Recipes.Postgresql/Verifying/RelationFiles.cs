using System.Buffers;
using System.Diagnostics;
using Microsoft.Win32.SafeHandles;
using VersionManager.Kernel.Files;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Verifying;

/// <summary>Compares the files of tables and indexes with those of their physical copy. Both servers may run.</summary>
internal sealed class RelationFiles
{
    private const int BufferBytes = 256 << 10;

    private static readonly TimeSpan CallInterval = TimeSpan.FromMilliseconds(200);

    private readonly (string Source, string Target) _data;
    private readonly int _blockSize;
    private readonly long _segmentBlocks;
    private readonly bool _hasChecksums;
    private readonly int _jobs;
    private readonly CopyMeter _meter;
    private readonly Action? _afterPart;
    private long _lastCall = Stopwatch.GetTimestamp();

    private RelationFiles(ServerPair servers, CopyMeter meter, Action? afterPart)
    {
        _data = (servers.DataOf(servers.Source), servers.DataOf(servers.Target));
        (_jobs, _meter, _afterPart) = (servers.Options.CopyJobs, meter, afterPart);
        using Session session = servers.Source.Open();
        (_blockSize, _segmentBlocks, _hasChecksums) = session.Query(
            "SELECT database_block_size, blocks_per_segment, data_page_checksum_version FROM pg_control_init()",
            row => (row.GetInt32(0), row.GetInt32(1), row.GetInt32(2) != 0)
        )[0];
    }

    /// <summary>Examines a page that both servers have alike. Several threads call it.</summary>
    public delegate Digest? PageReader(long block, ReadOnlySpan<byte> page);

    /// <summary>Returns null if this guest cannot read the source's files.</summary>
    /// <param name="servers">The source and its copy.</param>
    /// <param name="bytes">An estimate of what will be compared, for the progress.</param>
    /// <param name="part">See <see cref="CopyMeter.Part"/>.</param>
    /// <param name="afterPart">Runs on the caller's thread, a few times a second.</param>
    public static RelationFiles? Open(ServerPair servers, long bytes, (double From, double To) part, Action? afterPart = null)
    {
        if (!HasFilesOf(servers, servers.Source) || !HasFilesOf(servers, servers.Target))
            return null;
        // The limit is for both servers together.
        long rate = (long)servers.Options.VerifyRate(isBackground: false) << 19;
        return new(servers, new(servers.Hook, bytes, rate, () => { }, TimeProvider.System) { Part = part }, afterPart);
    }

    /// <param name="source">The result of pg_relation_filepath on the source.</param>
    /// <param name="target">That on the target.</param>
    public bool AreEqual(string source, string target) => Compare(source, target, read: null).All(part => part.IsEqual);

    /// <summary>Like <see cref="AreEqual"/>, for a fork that neither server need have.</summary>
    public bool AreEqualOrMissing(string source, string target) =>
        (!File.Exists(Path.Join(_data.Source, source)) && !File.Exists(Path.Join(_data.Target, target)))
        || AreEqual(source, target);

    /// <summary>Returns the relation part by part, each with what the reader has made of its equal pages.</summary>
    /// <param name="source">The result of pg_relation_filepath on the source.</param>
    /// <param name="target">That on the target.</param>
    /// <param name="read">For a table whose other pages the caller hashes. Hint bits are then no difference.</param>
    public IEnumerable<ComparedPart> Compare(string source, string target, PageReader? read)
    {
        // A tablespace's link names a path of its own server's guest.
        if (!source.StartsWith("base/", StringComparison.Ordinal) || !target.StartsWith("base/", StringComparison.Ordinal))
        {
            yield return new(IsEqual: false, []);
            yield break;
        }
        for (int segment = 0; ; segment++)
        {
            string suffix = segment == 0 ? "" : $".{segment}";
            (string original, string copy) = (Path.Join(_data.Source, source + suffix), Path.Join(_data.Target, target + suffix));
            (FileStamp? first, FileStamp? second) = (FileStamp.Read(original), FileStamp.Read(copy));
            if (first is not { IsFile: true } || second is not { IsFile: true })
            {
                yield return new(IsEqual: segment > 0 && first is null && second is null, []);
                yield break;
            }
            yield return new(first.Value.Size == second.Value.Size, []);
            foreach (FileRange[] ranges in FileRange.Split(0, Math.Min(first.Value.Size, second.Value.Size)).Chunk(4 * _jobs))
            {
                var parts = new ComparedPart[ranges.Length];
                Concurrently.ForEach([.. ranges.Index()], _jobs, each =>
                    parts[each.Index] = Compare(original, copy, each.Item, segment * _segmentBlocks, read)
                );
                if (Stopwatch.GetElapsedTime(_lastCall) > CallInterval)
                {
                    _afterPart?.Invoke();
                    _lastCall = Stopwatch.GetTimestamp();
                }
                yield return new(parts.All(part => part.IsEqual), [.. parts.SelectMany(part => part.Pages)]);
            }
        }
    }

    /// <summary>pg_control starts with the system identifier, which pg_upgrade does not keep.</summary>
    public static bool HasFilesOf(ServerPair servers, Server server)
    {
        string control = Path.Join(servers.DataOf(server), "global", "pg_control");
        return FileSystemCalls.IsReadable(control)
            && File.ReadAllBytes(control) is { Length: >= sizeof(long) } bytes
            && $"{BitConverter.ToUInt64(bytes)}" == server.SystemIdentifier();
    }

    private ComparedPart Compare(string original, string copy, FileRange range, long firstBlock, PageReader? read)
    {
        List<(long, Digest)> pages = [];
        long equal = 0;
        byte[] buffer = ArrayPool<byte>.Shared.Rent(2 * BufferBytes);
        try
        {
            using SafeFileHandle first = File.OpenHandle(original),
                second = File.OpenHandle(copy);
            for (long offset = range.Offset; offset < range.End; offset += BufferBytes)
            {
                int count = RandomAccess.Read(first, buffer.AsSpan(0, (int)Math.Min(BufferBytes, range.End - offset)), offset);
                count = RandomAccess.Read(second, buffer.AsSpan(BufferBytes, count), offset);
                for (int at = 0; at + _blockSize <= count; at += _blockSize)
                {
                    ReadOnlySpan<byte> page = buffer.AsSpan(at, _blockSize);
                    ReadOnlySpan<byte> other = buffer.AsSpan(BufferBytes + at, _blockSize);
                    long block = firstBlock + (offset + at) / _blockSize;
                    // A damaged page is left to the servers, which report it.
                    if (_hasChecksums && !PageChecksum.IsValid(page, block))
                        continue;
                    bool isSame = page.SequenceEqual(other);
                    if (isSame || (read is not null && HeapPage.DifferOnlyInHints(page, other)))
                        equal += _blockSize;
                    if (isSame && read?.Invoke(block, page) is Digest digest)
                        pages.Add((block, digest));
                }
            }
        }
        catch (FileNotFoundException)
        {
            // A client has truncated or rewritten the relation.
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
        Thread.Sleep(_meter.Add(range.End - range.Offset));
        return new(equal == range.End - range.Offset, pages);
    }
}

/// <summary>Consecutive blocks of a relation.</summary>
/// <param name="IsEqual">Whether both servers have the same bytes in all of them, except for a table's hint bits.</param>
/// <param name="Pages">The results of a <see cref="RelationFiles.PageReader"/>, in ascending order.</param>
internal sealed record ComparedPart(bool IsEqual, List<(long Block, Digest Digest)> Pages);
