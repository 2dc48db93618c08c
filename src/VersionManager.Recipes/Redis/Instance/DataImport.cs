using System.Globalization;
using System.Security.Cryptography;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Redis.Protocol;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Instance;

/// <summary>
/// Makes the server load the data files that were put into its folder, or refuses to start. Redis reads either its snapshot or
/// its append-only file, and ignores the other one.
/// </summary>
internal sealed class DataImport(Options options, bool isFirstStart)
{
    private readonly DataFiles _files = new(options);
    private readonly string _imported = options.Own["imported"];
    private readonly string _refused = options.Own["import-refused"];
    private readonly string _handedOver = options.Own["control/handed-over"];

    private string[] Loadable => [_files.Snapshot, _files.OldLog, _files.Manifest];

    public void Run()
    {
        // The import names the host's configuration, which Sentinel rewrites when it changes the server's role.
        if (
            RawText.Decode(Files.ReadOrEmpty(_handedOver)) is ['/', ..] config
            && File.GetLastWriteTimeUtc(config) > File.GetLastWriteTimeUtc(_handedOver)
        )
            throw new HookException($"{config} has just changed, perhaps in a failover. Import the server again.");
        ForgetOutdatedSnapshotMode();
        string[] added = File.Exists(_handedOver) ? [] : [.. Loadable.Where(IsNew)];
        if (!Loadable.Any(HasData))
            CheckEmptyStart();
        else if (_files.StartsFromLog && !HasData(_files.OldLog) && !HasData(_files.Manifest))
            StartLogWithSnapshot();
        else if (FindConflict(added) is string conflict)
        {
            // The script may not copy the file again, so the next start must remember that it is new.
            File.WriteAllLines(_refused, added.Select(file => $"[{file}]"));
            throw new HookException(conflict);
        }
        if (added.Length > 0)
            Files.Replace(_imported, Files.ReadOrEmpty(_imported) + string.Concat(added.Select(file => $"{Hash(file)}\n")));
        Files.Delete(_refused);
        Files.Delete(_handedOver);
    }

    private static bool HasData(string file) => new FileInfo(file) is { Exists: true, Length: > 0 };

    private static string Hash(string file)
    {
        using FileStream stream = File.OpenRead(file);
        return Convert.ToHexStringLower(SHA256.HashData(stream));
    }

    // When the release's start command began, which leads the session. Both clocks are rounded to 10 ms.
    private static DateTime StartTime()
    {
        static string[] Status(string process) => Files.ReadOrEmpty($"/proc/{process}/stat").Split(") ")[^1].Split(' ');

        string[] own = Status("self");
        long ticks = Words.Number(Status(own[3]).ElementAtOrDefault(19) ?? own[19]);
        return DateTime.UtcNow.AddSeconds(
            (ticks - 2) / 100d - double.Parse(File.ReadAllText("/proc/uptime").Split(' ')[0], CultureInfo.InvariantCulture)
        );
    }

    // Whether no server of this version has written or loaded the file.
    private bool IsNew(string file)
    {
        static bool IsRecent(DateTime time) => time >= StartTime() && time <= DateTime.UtcNow;

        return HasData(file)
            && (
                isFirstStart
                || Files.ReadOrEmpty(_refused).Contains(RawText.From($"[{file}]"), StringComparison.Ordinal)
                || IsRecent(Libc.BirthTime(file))
                || IsRecent(File.GetLastWriteTimeUtc(file))
            )
            && !(File.Exists(_imported) && File.ReadAllText(_imported).Contains(Hash(file), StringComparison.Ordinal));
    }

    private string? FindConflict(string[] added)
    {
        if (added is not [string first, ..])
            return null;
        if (!_files.StartsFromLog)
            return first == _files.Snapshot
                ? null
                : $"With 'appendonly no', the server would ignore {first}. Remove that file, or state 'appendonly yes'.";
        // With both files, only the configuration or a folder that this recipe wrote tells which one is current.
        if (
            first == _files.Snapshot
            && (added.Length == 1 || (options.Config["appendonly"] is null && !File.Exists(options.Config.AclFile)))
        )
            return $"The server would load its append-only file and ignore {first}. Remove one of them: the append-only file is "
                + $"{Path.GetFileName(_files.OldLog)}, or the folder {_files.LogFolder}.";
        return !added.Contains(_files.OldLog) ? null
            : HasData(_files.Manifest)
                ? $"The server would load {_files.LogFolder} and ignore {_files.OldLog}. Remove one of them."
            : HasScripts() ? $"{_files.OldLog} has scripts. Run BGREWRITEAOF on the server that wrote it, and copy it again."
            : null;
    }

    // Redis 4 and older logged scripts instead of their effects. A server that is not active would skip their writes. The file
    // may start with a snapshot, so it is read as lines.
    private bool HasScripts()
    {
        (string count, string length) = ("", "");
        foreach (string line in File.ReadLines(_files.OldLog, RawText.Encoding))
        {
            if (count is ['*', ..] && length is "$4" or "$7" && line.ToUpperInvariant() is "EVAL" or "EVALSHA")
                return true;
            (count, length) = (length, line);
        }
        return false;
    }

    // Redis 7 and newer move such a file into their folder.
    private void StartLogWithSnapshot()
    {
        options.Hook.Print($"Loading {_files.Snapshot} as the start of the append-only file.");
        string staged = $"{_files.OldLog}.new";
        File.Copy(_files.Snapshot, staged, overwrite: true);
        Files.Sync(staged);
        File.Move(staged, _files.OldLog, overwrite: true);
        Files.Sync(options.Own.Folder);
    }

    private void CheckEmptyStart()
    {
        string data = options.Own.Folder;
        var shallow = new EnumerationOptions { RecurseSubdirectories = true, MaxRecursionDepth = 1 };
        string[] others =
        [
            .. Directory.GetFiles(data, "*.rdb"),
            .. Directory.GetFiles(data, "*.aof"),
            .. Directory.GetFiles(data, "*.aof.manifest", shallow),
        ];
        string? ignored = others.FirstOrDefault(file =>
            HasData(file) && !file.StartsWith(options.Own["temp-"], StringComparison.Ordinal)
        );
        // A server without persistence has no file of its own after a crash.
        if (ignored is not null && (isFirstStart || _files.StartsFromLog))
            throw new HookException(
                $"The server would ignore {ignored} and start empty. "
                    + "Rename it, or set dbfilename, appendfilename or appenddirname."
            );

        // Any later version gets its data from its predecessor.
        string folder = options.Config["dir"] is string stated ? Path.Combine(options.Release, RawText.Decode(stated)) : data;
        if (!isFirstStart || options.Hook["VM_PREDECESSOR_VERSION"] is not null || !Directory.Exists(folder))
            return;
        string remedy = $"Copy the data to {data} in a start script, or remove 'dir' from the configuration to start empty.";
        if (Loadable.Any(file => HasData(Path.Join(folder, Path.GetRelativePath(data, file)))))
            throw new HookException($"'dir {folder}' has data that this version would not load. {remedy}");
        if (!Libc.IsExecutable(folder) && Directory.GetLastWriteTimeUtc(folder) > Libc.BirthTime(folder).AddSeconds(1))
            throw new HookException($"'dir {folder}' may have data, which the release's user cannot read. {remedy}");
    }

    // "appendonly no" was copied from another version, and has been turned on again since. The snapshot lacks the later writes.
    private void ForgetOutdatedSnapshotMode()
    {
        if (
            !_files.StartsFromLog
            && options.Config.IsOn("appendonly", true)
            && _files.Logs.Append(_files.OldLog).Max(File.GetLastWriteTimeUtc) > File.GetLastWriteTimeUtc(_files.Snapshot)
        )
            _files.Carry("appendonly", null);
    }
}
