using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text.Json;
using Microsoft.Win32.SafeHandles;
using VersionManager.Compose.Plans;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;

namespace VersionManager.Compose.Driving;

/// <summary>The host's folder for one service's upgrade. It has the journal, and this program as containers run it.</summary>
/// <param name="key">PROJECT.SERVICE</param>
internal sealed class Workspace(string key)
{
    public const string ProgramMount = "/vmcompose/program";

    private const string Root = "/var/lib/vmcompose";
    private const string Programs = "bin/lib";
    private const UnixFileMode Readable = (UnixFileMode)0b111_101_101;

    public string Key => key;

    public string ProgramFolder => Path.Join(Folder, "program");

    /// <summary>The host's loader and libraries let this program run in any image, also in one with musl.</summary>
    public static string[] Command =>
        [
            $"{ProgramMount}/{Programs}/loader",
            "--library-path",
            $"{ProgramMount}/{Programs}",
            $"{ProgramMount}/{Programs}/vmrecipe",
        ];

    public string Folder => Path.Join(Root, key);

    private string JournalFile => Path.Join(Folder, "journal.json");

    /// <summary>Returns null if another process still has the lock after the timeout.</summary>
    public SafeFileHandle? TryLock(TimeSpan timeout, Action onWait)
    {
        // The former holder may delete the folder, so each attempt opens it again.
        for (int attempt = 0; attempt <= timeout.TotalSeconds * 5; attempt++, Thread.Sleep(200))
        {
            if (Files.TryLock(Folder) is { } held)
                return held;
            if (attempt == 0)
                onWait();
        }
        return null;
    }

    public Journal? Load()
    {
        try
        {
            Journal? journal = File.Exists(JournalFile)
                ? JsonSerializer.Deserialize(File.ReadAllBytes(JournalFile), ComposeJson.Default.Journal)
                : null;
            return journal?.Format > Journal.CurrentFormat
                ? throw new HookException("A newer vmcompose has started this upgrade. Use that one.")
                : journal;
        }
        catch (JsonException error)
        {
            throw new HookException($"{JournalFile} is damaged, so nothing was changed: {error.Message}");
        }
    }

    public void Save(Journal journal)
    {
        Files.Replace(JournalFile, JsonSerializer.Serialize(journal, ComposeJson.Default.Journal));
        Files.Sync(Root);
        Files.Sync(Path.GetDirectoryName(Root)!);
    }

    public void DeleteJournal()
    {
        File.Delete(JournalFile);
        Files.Sync(Folder);
    }

    /// <summary>Leaves nothing on the host unless an upgrade is in progress.</summary>
    public void Prune()
    {
        if (File.Exists(JournalFile))
            return;
        Files.DeleteFolder(Folder);
        try
        {
            Directory.Delete(Root);
        }
        catch (IOException)
        {
            // It has another service's upgrade, or is a mount point.
        }
    }

    /// <summary>Writes only what has changed, so that an upgrade can be reverted on a full disk.</summary>
    public void InstallProgram(IEnumerable<(string Path, string Raw)> recipeFiles)
    {
        foreach ((string path, string raw) in recipeFiles)
            Install(path, raw);
        Install($"{Programs}/vmrecipe", RawText.ReadFile("/proc/self/exe"));
        foreach (string library in ListLibraries())
        {
            string name = Path.GetFileName(library);
            Install(
                $"{Programs}/{(name.StartsWith("ld-", StringComparison.Ordinal) ? "loader" : name)}",
                RawText.ReadFile(library)
            );
        }
    }

    /// <summary>An /etc/passwd for a container, because initdb fails for a user without a name. Returns its path.</summary>
    public string InstallAccount(ImageFacts owner) =>
        Install($"passwd-{owner.User}-{owner.Group}", $"postgres:x:{owner.User}:{owner.Group}::/tmp:/bin/false\n");

    // The loader's list has the names under which it has found them. Each entry is an address, a name, a section and the next.
    private static List<string> ListLibraries()
    {
        // This loads OpenSSL, which a password login needs.
        SHA256.HashData([0]);
        List<string> paths = [];
        for (nint entry = NativeLibrary.GetMainProgramHandle(); entry != 0; entry = Marshal.ReadIntPtr(entry, 3 * nint.Size))
            paths.Add(Marshal.PtrToStringUTF8(Marshal.ReadIntPtr(entry, nint.Size)) ?? "");
        return paths.FindAll(Path.IsPathRooted);
    }

    private string Install(string name, string raw)
    {
        string path = Path.Join(ProgramFolder, name);
        if (Files.ReadOrEmpty(path) != raw)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            Files.Replace(path, raw);
        }
        for (string part = path; part != Folder; part = Path.GetDirectoryName(part)!)
            File.SetUnixFileMode(part, Readable);
        return path;
    }
}
