using System.Text.RegularExpressions;
using Microsoft.Win32.SafeHandles;
using VersionManager.Kernel.Files;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Postgresql.Converting;

/// <summary>A file of the source when its copy was last compared.</summary>
/// <param name="Inode">The source's inode.</param>
/// <param name="Size">The size of both.</param>
/// <param name="Changed">The source's ctime; 0 if it was too recent to prove anything.</param>
/// <param name="CopyChanged">The copy's ctime.</param>
internal sealed record ComparedFile(ulong Inode, long Size, long Changed, long CopyChanged);

/// <summary>
/// Makes folders equal to those of a data directory. After one comparison of every byte, a pass reads only the blocks that the
/// WAL names in a large relation, and the other files whose time has changed. PostgreSQL writes to none of them through mmap.
/// </summary>
/// <param name="folders">Each folder of the source, with its copy.</param>
/// <param name="compared">What earlier passes have compared, by the copy's path. Passes update it.</param>
internal sealed partial class DataMirror((string Source, string Copy)[] folders, Dictionary<string, ComparedFile> compared)
{
    // A sequence changes without a record.
    private const long LargestWithoutWal = 1 << 20;
    private const int RangesPerJob = 256;

    // A write sets the time before it changes the page, and the kernel's clock is coarse.
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(2);

    /// <summary>Whether the copy's folders are new, so that a pass has nothing to compare.</summary>
    public bool IsEmpty { get; init; }

    /// <summary>Returns the bytes that it has compared.</summary>
    /// <param name="changes">What the WAL names since the checkpoint before the last pass; null to compare whole files.</param>
    /// <param name="meter">For a running source. Without it, a file that changes meanwhile is an error.</param>
    public long Pass(ChangedBlocks? changes, CopyMeter? meter)
    {
        bool isLive = meter is not null;
        long limit = (DateTime.UtcNow - Margin - DateTime.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;
        List<Entry> files = [];
        foreach ((string source, string copy) in folders)
            Walk(source, copy, files, isLive);
        Dictionary<string, ComparedFile> earlier = new(compared);
        compared.Clear();
        (Entry File, FileRange[] Ranges)[] jobs =
        [
            .. from file in files
            from ranges in Divide(RangesOf(file, earlier.GetValueOrDefault(file.Copy), changes))
            select (file, ranges),
        ];
        Concurrently.ForEach(jobs, Environment.ProcessorCount, job => Repair(job.File, job.Ranges, meter));
        foreach ((_, string copy, FileStamp stamp, _) in files)
        {
            if (FileStamp.Read(copy) is { } copied && copied.Size == stamp.Size)
                compared[copy] = new(stamp.Inode, stamp.Size, stamp.Changed < limit ? stamp.Changed : 0, copied.Changed);
            else if (!isLive)
                throw new HookException($"{copy} differs from its source.");
        }
        return jobs.Sum(job => BytesOf(job.Ranges));
    }

    private static long BytesOf(FileRange[] ranges) => ranges.Sum(range => range.End - range.Offset);

    private static IEnumerable<FileRange[]> Divide(IEnumerable<FileRange> ranges)
    {
        ILookup<bool, FileRange> byLength = ranges.ToLookup(range => range.End - range.Offset > LargestWithoutWal);
        return byLength[true].Chunk(1).Concat(byLength[false].Chunk(RangesPerJob));
    }

    private static IEnumerable<FileRange> RangesOf(Entry file, ComparedFile? earlier, ChangedBlocks? changes)
    {
        FileStamp stamp = file.Stamp;
        if (earlier is null || earlier.Inode != stamp.Inode || earlier.CopyChanged != FileStamp.Read(file.Copy)?.Changed)
            return FileRange.Split(0, stamp.Size);
        // The last pass may have skipped blocks of a large relation that were written already, so its time proves nothing.
        if (file.Relation is not var (database, number, segment) || Math.Max(stamp.Size, earlier.Size) <= LargestWithoutWal)
            return earlier.Changed == stamp.Changed ? [] : FileRange.Split(0, stamp.Size);
        if (changes is null || stamp.Size <= LargestWithoutWal)
            return FileRange.Split(0, stamp.Size);
        FileRange[] resized = stamp.Size < earlier.Size ? [new(0, 0)] : [];
        return changes.RangesOf(database, number, segment, earlier.Size, stamp.Size).Concat(resized);
    }

    private void Repair(Entry file, FileRange[] ranges, CopyMeter? meter)
    {
        try
        {
            using SafeFileHandle source = File.OpenHandle(file.Source),
                copy = File.OpenHandle(file.Copy, FileMode.OpenOrCreate, FileAccess.ReadWrite);
            if (RandomAccess.GetLength(copy) != file.Stamp.Size)
                RandomAccess.SetLength(copy, file.Stamp.Size);
            bool Write(FileRange range) =>
                (IsEmpty && range.TryCopy(source, copy)) || range.TryRepair(source, copy, mayWrite: true);
            // A running server has truncated the file, and its WAL will say so.
            if (!Array.TrueForAll(ranges, Write) && meter is null)
                throw new HookException($"{file.Source} has changed although its server is stopped.");
        }
        catch (IOException error) when (meter is not null && error is FileNotFoundException or DirectoryNotFoundException)
        {
            // The next pass deletes the copy.
        }
        Thread.Sleep(meter?.Add(BytesOf(ranges)) ?? TimeSpan.Zero);
    }

    private static void Walk(string source, string copy, List<Entry> files, bool isLive)
    {
        HashSet<string> names = [.. List(source, isLive).Where(name => !Temporary().IsMatch(name))];
        Directory.CreateDirectory(copy);
        foreach (string stale in List(copy, isLive).Except(names).Select(name => Path.Join(copy, name)))
        {
            Files.DeleteFolder(stale);
            File.Delete(stale);
        }
        bool isDatabase = uint.TryParse(Path.GetFileName(source), out uint database);
        foreach (string name in names)
        {
            (string from, string to) = (Path.Join(source, name), Path.Join(copy, name));
            FileStamp? stamp = FileStamp.Read(from);
            if (stamp is { IsFile: true })
                files.Add(new(from, to, stamp.Value, isDatabase ? RelationOf(database, name, names) : null));
            // PostgreSQL follows a link that an administrator has put in place of a folder.
            else if (Directory.Exists(from))
                Walk(from, to, files, isLive);
            else if (stamp is not null || !isLive)
                throw new HookException($"{from} is neither a file nor a folder.");
        }
    }

    // The other forks are small, and an unlogged relation has an init fork.
    private static (uint, uint, long)? RelationOf(uint database, string name, HashSet<string> neighbours)
    {
        string[] parts = name.Split('.');
        uint segment = 0;
        bool isMain = uint.TryParse(parts[0], out uint file) && (parts.Length == 1 || uint.TryParse(parts[1], out segment));
        return isMain && !neighbours.Contains($"{file}_init") ? (database, file, segment) : null;
    }

    private static IEnumerable<string> List(string folder, bool isLive)
    {
        try
        {
            return Directory.GetFileSystemEntries(folder).Select(path => Path.GetFileName(path));
        }
        catch (DirectoryNotFoundException) when (isLive)
        {
            return [];
        }
    }

    [GeneratedRegex(@"^(pgsql_tmp|pg_internal\.init|t[0-9]+_[0-9]|lost\+found$)")]
    private static partial Regex Temporary();

    private sealed record Entry(string Source, string Copy, FileStamp Stamp, (uint Database, uint File, long Segment)? Relation);
}
