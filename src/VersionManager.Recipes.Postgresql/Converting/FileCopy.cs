using System.Diagnostics;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Copying;
using VersionManager.Recipes.Postgresql.Servers;
using VersionManager.Recipes.Postgresql.Verifying;

namespace VersionManager.Recipes.Postgresql.Converting;

/// <summary>What the pre-copy leaves for the pause.</summary>
/// <param name="Setup">For pg_upgrade.</param>
/// <param name="Compared">See <see cref="DataMirror"/>.</param>
/// <param name="Position">The copy has every change before this WAL position; 0 before the first comparison.</param>
internal sealed record FileCopyState(UpgradeSetup Setup, Dictionary<string, ComparedFile> Compared, long Position);

/// <summary>Copies the source's files while it serves, and the last changes when it has stopped.</summary>
internal sealed class FileCopy(ServerPair servers, FileCopyState state)
{
    private const int MostPasses = 8;

    private static readonly string[] CopiedFolders =
        "base global pg_commit_ts pg_logical pg_multixact pg_subtrans pg_twophase pg_xact".Split(' ');
    private static readonly string[] EmptyFolders =
        "pg_dynshmem pg_notify pg_replslot pg_serial pg_snapshots pg_stat pg_stat_tmp pg_wal/archive_status".Split(' ');

    private readonly string _source = servers.DataOf(servers.Source);
    private readonly string _copy = PgUpgrade.SourceOf(servers.Options);
    private readonly string _slot = $"vmproxy_cutover_{servers.Cutover.Id}_files";

    public FileCopyState State { get; private set; } = state;

    /// <summary>A folder on each file system of the copy.</summary>
    private IEnumerable<string> Disks => Directory.GetDirectories($"{_copy}/pg_tblspc").Append(_copy);

    /// <summary>Whether this guest can read all of the source's files. Only an import says where links lead.</summary>
    public static bool IsPossible(ServerPair servers) =>
        RelationFiles.HasFilesOf(servers, servers.Source)
        && (
            SourceStop.IsPossible(servers)
            || !(
                Tablespaces.ExistIn(servers.Source)
                || new DirectoryInfo(servers.DataOf(servers.Source))
                    .EnumerateFileSystemInfos()
                    .Any(entry => entry.LinkTarget is not null)
            )
        );

    /// <summary>Copies the files once, for replication from there on. The caller's slots must retain the WAL.</summary>
    public void TakeBackup(Tablespaces tablespaces)
    {
        using Session session = servers.Source.Open();
        Copy(session, tablespaces);
        // Without the label, recovery starts as after a crash, and some releases then mishandle a record that the WAL cuts off.
        string stop = servers.Source.Major < 15 ? "pg_stop_backup(false, false)" : "pg_backup_stop(false)";
        RawText.WriteFile($"{_copy}/backup_label", session.Value<string>($"SELECT labelfile FROM {stop}"));
    }

    /// <summary>Makes a copy that recovery can bring to a consistent state. It is compared with nothing yet.</summary>
    public void Begin(Tablespaces tablespaces)
    {
        using Session session = servers.Source.Open();
        session.Execute("SELECT pg_create_physical_replication_slot($1::name, true)", _slot);
        Copy(session, tablespaces);
    }

    /// <summary>Repeats passes while each leaves less for the next.</summary>
    public void CatchUp()
    {
        TimeSpan before = TimeSpan.MaxValue;
        for (int pass = 0; pass < MostPasses; pass++)
        {
            long started = Stopwatch.GetTimestamp();
            Advance();
            TimeSpan took = Stopwatch.GetElapsedTime(started);
            if (pass > 1 && took > before * 0.7)
                return;
            before = took;
        }
    }

    /// <summary>One pass over the running source, after which it need not retain the WAL so far.</summary>
    public void Advance()
    {
        servers.Source.Execute("CHECKPOINT");
        ControlData control = ControlData.Read(servers.Options, State.Setup.SourceBin, _source);
        Pass(control, Meter(State.Position == 0 ? BaseBackup.Size(servers.Source) : 0));
        Flush();
        servers.Source.Execute(
            """
            SELECT pg_replication_slot_advance(slot_name, $2::pg_lsn) FROM pg_replication_slots
            WHERE slot_name = $1::name AND restart_lsn < $2::pg_lsn
            """,
            _slot,
            WalPosition.Format(control.Redo)
        );
    }

    /// <summary>Completes the copy of a stopped source.</summary>
    public void Complete()
    {
        ControlData control = ControlData.Read(servers.Options, State.Setup.SourceBin, _source);
        if (!control.IsShutDown)
            throw new HookException("The source has not shut down cleanly.");
        // The record of the shutdown can end in the next file.
        Concurrently.Run(() => Pass(control, meter: null), () => CopyWal(control, control.Redo + control.Wal.PageSize));
    }

    /// <summary>pg_upgrade puts a folder for the newer version beside the older one's in each tablespace.</summary>
    public void DeleteTablespacesOf(int major)
    {
        foreach (string link in Directory.GetDirectories($"{_copy}/pg_tblspc"))
            Array.ForEach(Directory.GetDirectories(link, $"PG_{major}_*"), Files.DeleteFolder);
    }

    public void Flush() => Concurrently.ForEach([.. Disks], int.MaxValue, Files.SyncFileSystem);

    private void Copy(Session session, Tablespaces tablespaces)
    {
        Directory.CreateDirectory(_copy, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        Directory.CreateDirectory($"{_copy}/pg_tblspc");
        foreach ((long oid, string folder) in tablespaces.Folders())
            Directory.CreateSymbolicLink($"{_copy}/pg_tblspc/{oid}", Directory.CreateDirectory(folder).FullName);
        File.Copy($"{_source}/PG_VERSION", $"{_copy}/PG_VERSION");

        // A backup forces full-page writes, and ends with its session.
        session.Execute(
            servers.Source.Major < 15 ? "SELECT pg_start_backup($1, true, false)" : "SELECT pg_backup_start($1, true)",
            _slot
        );
        byte[] start = File.ReadAllBytes($"{_source}/global/pg_control");
        new DataMirror(Folders(), []) { IsEmpty = true }.Pass(null, Meter(BaseBackup.Size(servers.Source)));
        File.WriteAllBytes($"{_copy}/global/pg_control", start);
        // Each checkpoint replaces this file, possibly with one of another length.
        File.Copy($"{Locate("pg_logical")}/replorigin_checkpoint", $"{_copy}/pg_logical/replorigin_checkpoint", overwrite: true);
        ControlData control = ControlData.Read(servers.Options, State.Setup.SourceBin, _copy);
        CopyWal(control, session.Value<long>("SELECT (pg_current_wal_flush_lsn() - '0/0')::bigint"));
        tablespaces.AssertAllMapped();
    }

    private CopyMeter Meter(long bytes) => DiskWatch.Meter(servers, bytes, limitsRate: true);

    private void Pass(ControlData control, CopyMeter? meter)
    {
        ChangedBlocks? changes = State.Position == 0 ? null : ChangedBlocks.Read(Locate("pg_wal"), control, State.Position);
        new DataMirror(Folders(), State.Compared).Pass(changes, meter);
        State = State with { Position = control.Redo };
    }

    private (string Source, string Copy)[] Folders()
    {
        string[] Links(string data) => [.. Directory.GetFileSystemEntries($"{data}/pg_tblspc").Select(Path.GetFileName).Order()!];
        if (!Links(_source).SequenceEqual(Links(_copy)))
            throw new ChangeException("tablespaces");
        return
        [
            .. CopiedFolders.Select(name => (Locate(name), $"{_copy}/{name}")),
            .. from link in Links(_source)
            from folder in Directory.GetDirectories(Locate($"pg_tblspc/{link}"), $"PG_{servers.Source.Major}_*")
            select (folder, $"{_copy}/pg_tblspc/{link}/{Path.GetFileName(folder)}"),
        ];
    }

    private void CopyWal(ControlData control, long end)
    {
        foreach (string name in EmptyFolders)
        {
            Files.DeleteFolder($"{_copy}/{name.Split('/')[0]}");
            Directory.CreateDirectory($"{_copy}/{name}");
        }
        string wal = Locate("pg_wal");
        IEnumerable<string> files = Directory
            .GetFiles(wal)
            .Where(file =>
                Path.GetFileName(file) is var name && (name.EndsWith(".history", StringComparison.Ordinal) || IsNeeded(name))
            );
        CopyMeter? meter = control.IsShutDown ? null : Meter(end - control.Redo);
        foreach (string file in files)
        {
            File.Copy(file, $"{_copy}/pg_wal/{Path.GetFileName(file)}");
            meter?.Add(control.Wal.SegmentSize);
        }

        bool IsNeeded(string name) =>
            string.CompareOrdinal(name, control.WalFile(control.Redo)) >= 0
            && string.CompareOrdinal(name, control.WalFile(end)) <= 0;
    }

    // A link names a path of the source's guest. This guest has its state folders elsewhere, and shared folders at the same path.
    private string Locate(string name)
    {
        if (new FileInfo($"{_source}/{name}").LinkTarget is not string target)
            return $"{_source}/{name}";
        string older = servers.Hook.Require("VM_PREDECESSOR_STATE");
        return SourceStop
            .StateFolders(servers)
            .Index()
            .Where(folder => target.IsAtOrBelow(folder.Item))
            .OrderByDescending(folder => folder.Item.Length)
            .Select(folder => $"{older}/{folder.Index}{target[folder.Item.Length..]}")
            .FirstOrDefault()
            ?? Path.Combine(Path.GetDirectoryName($"{_source}/{name}")!, target);
    }
}
