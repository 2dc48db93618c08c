using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Mysql.Instance;

/// <summary>
/// Replaces a stopped server's data with a complete copy. The data directory is a mount point, so its entries move one by one.
/// The name of the copy's folder records the step, and the next start completes an interrupted exchange.
/// </summary>
internal sealed class DataExchange(StateFolder state)
{
    public string Build => state["build"];

    /// <summary>For a server that only receives a clone.</summary>
    public string Scratch => state["scratch"];

    /// <summary>Has the previous data until the next exchange.</summary>
    public string Replaced => state["replaced"];

    /// <summary>Whether a copy is being built or installed, or the server has yet to start.</summary>
    public bool IsUnderWay =>
        new[] { Build, state["complete"], state["reverting"], state["restoring"], state["installing"] }.Any(Directory.Exists)
        || !File.Exists(state.Started);

    /// <summary>The size of the incomplete copy so far.</summary>
    public long BuiltBytes =>
        Directory.Exists(Build)
            ? Directory
                .EnumerateFiles(Build, "*", SearchOption.AllDirectories)
                .Sum(path => new FileInfo(path) is { Exists: true } file ? file.Length : 0)
            : 0;

    /// <summary>What an exchange replaces: everything but hidden files, keys and certificates.</summary>
    public string[] Entries =>
        [
            .. Directory
                .GetFileSystemEntries(state.Data)
                .Where(path => Path.GetFileName(path) is not (['.', ..] or "lost+found") && Path.GetExtension(path) != ".pem"),
        ];

    /// <summary>Whether there are logs outside the data directory.</summary>
    public bool HasLogs => Logs.SelectMany(FilesOf).Any();

    // They describe the previous data, and may be on another disk.
    private IEnumerable<string> Logs => File.Exists(state.Logs) ? StateFolder.Load(state.Logs).Values : [];

    public void Install()
    {
        foreach (string path in Directory.GetFileSystemEntries(Build, "*", SearchOption.AllDirectories).Append(Build))
            Files.Sync(path);
        foreach (string folder in Logs.Select(ReplacedBeside).Append(Replaced))
            Files.DeleteFolder(folder);
        Files.MoveFolder(Build, state["complete"]);
        Recover();
    }

    /// <summary>Whether the data is a copy that awaits its comparison, and the previous data is still there.</summary>
    public bool CanRevert => File.Exists(state.Unverified) && Directory.Exists(Replaced);

    /// <summary>Deletes the data, and puts the previous data back.</summary>
    public void Revert()
    {
        Files.MoveFolder(Replaced, state["reverting"]);
        Recover();
    }

    public void Discard()
    {
        Files.DeleteFolder(Scratch);
        Files.DeleteFolder(Build);
    }

    /// <summary>Deletes an incomplete copy, and installs a complete one.</summary>
    public void Recover()
    {
        Discard();
        if (Directory.Exists(state["complete"]))
        {
            Move(Entries, Directory.CreateDirectory(Replaced).FullName);
            foreach (string log in Logs)
            {
                Move(FilesOf(log), Directory.CreateDirectory(ReplacedBeside(log)).FullName);
                Files.Sync(Path.GetDirectoryName(log)!);
            }
            Files.MoveFolder(state["complete"], state["installing"]);
        }
        ContinueRevert();
        if (!Directory.Exists(state["installing"]))
            return;
        Move(Directory.GetFileSystemEntries(state["installing"]), state.Data);
        Directory.Delete(state["installing"]);
        Files.Sync(state[""]);
    }

    private void ContinueRevert()
    {
        if (Directory.Exists(state["reverting"]))
        {
            Array.ForEach([.. Entries.Where(Directory.Exists)], Files.DeleteFolder);
            Array.ForEach([.. Entries, .. Logs.SelectMany(FilesOf)], Files.Delete);
            foreach (string folder in Logs.Select(log => Path.GetDirectoryName(log)!).Append(state.Data))
                Files.Sync(folder);
            Files.MoveFolder(state["reverting"], state["restoring"]);
        }
        if (!Directory.Exists(state["restoring"]))
            return;
        foreach (string folder in Logs.Select(ReplacedBeside).Where(Directory.Exists))
            Move(Directory.GetFiles(folder), Path.GetDirectoryName(folder)!);
        Files.MoveFolder(state["restoring"], state["installing"]);
    }

    private static string[] FilesOf(string log) =>
        [.. Directory.GetFiles(Path.GetDirectoryName(log)!).Where(file => LogFiles.IsOf(log, file))];

    private static string ReplacedBeside(string log) => Path.Join(Path.GetDirectoryName(log), ".vmproxy-replaced");

    private void Move(string[] paths, string folder)
    {
        foreach (string path in paths)
        {
            string moved = Path.Join(folder, Path.GetFileName(path));
            Files.Delete(moved);
            Directory.Move(path, moved);
        }
        Files.Sync(folder);
        Files.Sync(state.Data);
    }
}
