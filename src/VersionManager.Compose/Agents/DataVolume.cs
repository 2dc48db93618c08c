using System.Globalization;
using System.Net.Sockets;
using VersionManager.Compose.Plans;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;

namespace VersionManager.Compose.Agents;

/// <summary>
/// Moves the data directories of an upgrade inside their volume. Each method can be repeated after a crash at any point.
/// </summary>
/// <remarks>
/// A data directory may be the volume itself, so it moves entry by entry. Meanwhile its place has a tombstone in PG_VERSION. An
/// image's entry point runs no initdb while that file exists, and no server accepts its content.
/// </remarks>
public sealed class DataVolume(VolumeLayout layout, Journal journal, IComposeServer server)
{
    private const string VersionFile = "PG_VERSION";

    // A server that refuses to start prints this as the version of the data.
    private const string Tombstone = "0-moved-by-vmcompose-run-vmcompose-status\n";

    private static readonly string[] ServerEntries =
    [
        .. "base global log pg_commit_ts pg_dynshmem pg_log pg_logical pg_multixact pg_notify pg_replslot pg_serial".Split(' '),
        .. "pg_snapshots pg_stat pg_stat_tmp pg_subtrans pg_tblspc pg_twophase pg_wal pg_xact current_logfiles".Split(' '),
        .. "postmaster.opts postmaster.pid backup_label backup_label.old backup_manifest autoprewarm.blocks".Split(' '),
    ];

    private string SourcePlace => layout.Served(journal.Source);

    private string TargetPlace => layout.Served(journal.Target);

    // With the older image and the newer mount, Docker would put an empty volume here. It cannot mount one on a file.
    private string InnerMount => Path.Join(layout.Root, "data");

    private bool HasMovedMount =>
        journal is { Older: { Mount: "/var/lib/postgresql/data", Place: "" }, Newer.Mount: "/var/lib/postgresql" }
        && !journal.Newer.Place.IsAtOrBelow("data");

    public static bool IsTombstone(string file) => ReadStart(file) == Tombstone;

    /// <summary>Whether an entry of a data directory is neither configuration nor an operator's file.</summary>
    public static bool IsServerEntry(string name) =>
        ServerEntries.Contains(name) || name.StartsWith(".s.PGSQL.", StringComparison.Ordinal);

    /// <summary>Returns 0 for a tombstone, or if there is no data.</summary>
    public static int MajorOf(string data) =>
        int.TryParse(ReadStart(Path.Join(data, VersionFile)).Trim().Split('.')[0], out int major) ? major : 0;

    /// <summary>The folder of the program that has last started on a data directory.</summary>
    public static string? LastBin(string data) =>
        ReadStart(Path.Join(data, "postmaster.opts")).Split(' ', '\n')[0] is ['/', ..] program
            ? Path.GetDirectoryName(program)
            : null;

    /// <summary>When the server of a data directory started, if its lock file says that it accepts connections.</summary>
    public static long? ReadySince(string data) =>
        ReadStart(Path.Join(data, "postmaster.pid")).Split('\n') is [_, _, string started, _, _, _, _, string status, ..]
        && status.Trim() is "ready" or "standby"
        && long.TryParse(started, out long seconds)
            ? seconds
            : null;

    /// <summary>False if the volume has been replaced or restored since the journal was written.</summary>
    public bool HasActiveData()
    {
        string place = layout.Served(journal.Active);
        bool isMoving = journal.Step == Plans.Step.Switching;
        return HasTombstone(place)
            ? isMoving || Directory.Exists(Path.Join(place, "global"))
            : MajorOf(place) == journal.Active.Facts.Major || (isMoving && MajorOf(layout.Aside(journal.Target)) > 0);
    }

    public void RequireFreeTargetPlace()
    {
        if (TargetPlace != SourcePlace && Names(TargetPlace).FirstOrDefault(name => name is "base" or "global") is string name)
            throw new HookException($"/{journal.Target.Place} in the volume already has a folder {name}. Move that data away.");
    }

    /// <summary>Keeps a start with the new file, or with half of it, from creating an empty database.</summary>
    public void ReserveTargetPlace()
    {
        if (HasMovedMount && !File.Exists(InnerMount) && Names(InnerMount) is [])
        {
            if (Directory.Exists(InnerMount))
                Directory.Delete(InnerMount);
            Files.Replace(InnerMount, Tombstone);
        }
        if (TargetPlace == SourcePlace)
            return;
        RequireFreeTargetPlace();
        Files.Replace(Path.Join(TargetPlace, VersionFile), Tombstone);
    }

    /// <summary>A running source goes on, but cannot start again.</summary>
    public void CloseSource() => Files.Replace(Path.Join(SourcePlace, VersionFile), Tombstone);

    public void ReopenSource()
    {
        if (HasTombstone(SourcePlace))
            WriteVersion(SourcePlace, journal.Source);
    }

    public void DiscardTarget() => Files.DeleteFolder(layout.State(journal.Target));

    /// <summary>Sets the closed source aside, and puts the target in its place. Both servers must have stopped.</summary>
    public void Exchange()
    {
        (string copy, string aside) = (layout.Aside(journal.Target), layout.Aside(journal.Source));
        if (MajorOf(aside) == 0)
        {
            if (MajorOf(copy) == 0)
                throw new HookException($"The copy in {VolumeLayout.WorkName}/{journal.Target.Label} of the volume is missing.");
            CloseSource();
            RequireStopped(SourcePlace);
            RequireStopped(copy);
            Directory.CreateDirectory(aside, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            Files.Sync(layout.Work);
            Files.Sync(layout.State(journal.Source));
            // The copy has its own configuration files. Whatever else the operator keeps there stays.
            Move(SourcePlace, aside, Names(SourcePlace).Where(name => IsServerEntry(name) || Path.Exists(Path.Join(copy, name))));
            WriteVersion(aside, journal.Source);
        }
        if (MajorOf(copy) > 0)
        {
            File.SetUnixFileMode(TargetPlace, File.GetUnixFileMode(copy));
            Move(copy, TargetPlace, Names(copy).Where(name => !Path.Exists(Path.Join(TargetPlace, name))));
            if (Names(copy).FirstOrDefault(IsServerEntry) is string name)
                throw new HookException($"{name} is in the way in /{journal.Target.Place} of the volume. Move it elsewhere.");
            File.Move(Path.Join(copy, VersionFile), Path.Join(TargetPlace, VersionFile), overwrite: true);
            Files.Sync(TargetPlace);
        }
        Files.DeleteFolder(copy);
    }

    /// <summary>Leaves the volume as it was before an upgrade that has not switched.</summary>
    public void Revert()
    {
        ReopenSource();
        server.Unconfigure(SourcePlace);
        Clear(TargetPlace);
    }

    /// <summary>
    /// Keeps the source's data in a folder at its former place. An entry point that is led there finds that place neither empty
    /// nor a database, and fails. Returns all such folders, as paths inside the volume.
    /// </summary>
    public string[] Retire(DateTimeOffset now)
    {
        server.Unconfigure(TargetPlace);
        if (layout.Aside(journal.Source) is var aside && Directory.Exists(aside))
        {
            RequireStopped(aside);
            server.Unconfigure(aside);
            string name = string.Create(CultureInfo.InvariantCulture, $"postgresql-{journal.Source.Label}-{now:yyyyMMdd-HHmmss}");
            Files.MoveFolder(aside, Path.Join(SourcePlace, name));
        }
        Clear(SourcePlace);
        return
        [
            .. from place in new[] { journal.Source.Place, journal.Target.Place }.Distinct()
            from name in Names(Path.Join(layout.Root, place)).Where(VolumeLayout.IsRetired).Order(StringComparer.Ordinal)
            select Path.Join(place, name),
        ];
    }

    // The server's account decides how large these files are, and whether they are pipes.
    private static string ReadStart(string path) =>
        new FileInfo(path) is { Exists: true, LinkTarget: null, Length: > 0 and < 4096 } ? Files.ReadOrEmpty(path) : "";

    private static string[] Names(string folder) =>
        Directory.Exists(folder) ? [.. new DirectoryInfo(folder).EnumerateFileSystemInfos().Select(entry => entry.Name)] : [];

    private static bool HasTombstone(string place) => IsTombstone(Path.Join(place, VersionFile));

    private static void WriteVersion(string data, Release release) =>
        Files.Replace(Path.Join(data, VersionFile), $"{release.Facts.Major}\n");

    private static void Move(string from, string to, IEnumerable<string> names)
    {
        foreach (string name in names.Except([VersionFile]))
        {
            // After a crash, these name a process of another container.
            if (name == "postmaster.pid" || name.StartsWith(".s.PGSQL.", StringComparison.Ordinal))
                File.Delete(Path.Join(from, name));
            else
                Directory.Move(Path.Join(from, name), Path.Join(to, name));
        }
        Files.Sync(to);
        Files.Sync(from);
    }

    // PostgreSQL's lock file does not show a server in another container, but its socket does.
    private void RequireStopped(string data)
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Connect(new UnixDomainSocketEndPoint($"{data}/.s.PGSQL.{journal.Profile!.Port}"));
        }
        catch (SocketException)
        {
            return;
        }
        throw new HookException($"A server still runs on {data[layout.Root.Length..]}/ in the volume. Stop its container.");
    }

    // Only root may be able to remove the work folder itself.
    private void Clear(string formerPlace)
    {
        if (HasTombstone(formerPlace))
            File.Delete(Path.Join(formerPlace, VersionFile));
        if (IsTombstone(InnerMount))
            File.Delete(InnerMount);
        foreach (string name in Names(layout.Work))
            Files.DeleteFolder(Path.Join(layout.Work, name));
    }
}
