using System.Runtime.InteropServices;
using VersionManager.TestNetwork;

namespace VersionManager.ServerCases.Harness;

/// <summary>A host's address and disk. The disk is in memory, because a copy creates and flushes thousands of files.</summary>
public sealed class Node(string address) : IDisposable
{
    private readonly SmallDisk _disk = new(kilobytes: 4 << 20);

    public string Address => address;

    public string Folder => _disk.Folder;

    /// <summary>Changes the disk's size, so that this many megabytes are free.</summary>
    public void LeaveFree(int megabytes)
    {
        var disk = new DriveInfo(Folder);
        long kilobytes = ((disk.TotalSize - disk.AvailableFreeSpace) >> 10) + ((long)megabytes << 10);
        Tool.Run("mount", "-o", $"remount,size={kilobytes}k", Folder);
    }

    /// <summary>Changes the disk's size, so that this share of it is free.</summary>
    public void LeaveFreeShare(double share)
    {
        var disk = new DriveInfo(Folder);
        LeaveFree((int)(((disk.TotalSize - disk.AvailableFreeSpace) >> 20) * share / (1 - share)));
    }

    /// <summary>Where a version's state folder is on this machine.</summary>
    public string StateFolder(string version, int index = 0) => $"{Folder}/versions/{version}/state/{index}";

    /// <summary>Writes a release's files, and creates its state folders.</summary>
    public void Install(Release release)
    {
        string tree = $"{Folder}/releases/{release.Version}";
        Directory.CreateDirectory(tree);
        Tool.Run("cp", "-rT", release.RecipeFolder, $"{tree}/recipe");
        Directory.CreateDirectory(
            $"{tree}/recipe/bin/{(RuntimeInformation.OSArchitecture == Architecture.X64 ? "x86_64" : "aarch64")}"
        );
        foreach ((string name, string text) in release.Files)
        {
            string path = Path.Join(tree, name);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, text);
            if (name.EndsWith(".sh", StringComparison.Ordinal))
                File.SetUnixFileMode(path, (UnixFileMode)0b111_101_101);
        }
        string[] owned = [$"{Folder}/pooler", .. release.State.Select((_, index) => StateFolder(release.Version, index))];
        foreach (string folder in owned)
            Directory.CreateDirectory(folder);
        Tool.Run("chown", [$"{release.User}:", .. owned]);
        Tool.Run("chmod", "-R", "a+rX", tree);
    }

    public void Dispose()
    {
        // Mount namespaces that other tests have made meanwhile keep the file system, and would keep its memory.
        Tool.Run("find", Folder, "-xdev", "-type", "f", "-delete");
        _disk.Dispose();
    }
}
