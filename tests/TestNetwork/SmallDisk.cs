namespace VersionManager.TestNetwork;

/// <summary>A small file system that lives as long as this object. Needs root.</summary>
public sealed class SmallDisk : IDisposable
{
    private readonly bool _isOwn;

    /// <summary>Mounts a file system.</summary>
    /// <param name="kilobytes">Its size.</param>
    /// <param name="folder">Where; null for a folder of its own.</param>
    public SmallDisk(int kilobytes, string? folder = null)
    {
        _isOwn = folder is null;
        Folder = folder ?? Directory.CreateTempSubdirectory("vmproxy-disk-").FullName;
        Tool.Run("mount", "-t", "tmpfs", "-o", $"size={kilobytes}k", "tmpfs", Folder);
    }

    /// <summary>The mount point.</summary>
    public string Folder { get; }

    /// <summary>Leaves no byte free.</summary>
    public void Fill()
    {
        using var filler = new FileStream(Filler, FileMode.Append, FileAccess.Write, FileShare.None, bufferSize: 0);
        try
        {
            while (true)
                filler.Write(new byte[4096]);
        }
        catch (IOException)
        {
            // The disk is full.
        }
    }

    /// <summary>Frees what <see cref="Fill"/> took.</summary>
    public void Free()
    {
        // A deleted file keeps its room while it is open, as it is in a process that another test has just forked.
        File.WriteAllBytes(Filler, []);
        File.Delete(Filler);
    }

    private string Filler => Path.Combine(Folder, "filler");

    /// <summary>Unmounts it, with everything on it.</summary>
    public void Dispose()
    {
        Tool.Run("umount", "-l", Folder);
        if (_isOwn)
            Directory.Delete(Folder);
    }
}
