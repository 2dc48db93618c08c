using VersionManager.Contracts.Releases;
using VersionManager.Kernel.Files;

namespace VersionManager.ProxyService.Releases;

/// <summary>
/// The files of all releases of an application on the node. A wanted file that equals one of them in content and mode becomes a
/// hard link to it, so that no bytes are moved or stored twice; one that equals it only in content is copied.
/// </summary>
internal sealed class SharedContent
{
    // The latest place is on top: a file that was just sent is good, where an older release's may be damaged.
    private readonly Dictionary<(string Sha256, string? Mode), Stack<string>> _places = [];

    /// <summary>The files of <paramref name="releases"/>.</summary>
    public SharedContent(IEnumerable<Release> releases)
    {
        foreach (Release release in releases)
        {
            foreach (ReleaseFile file in release.Manifest.Files)
                Add(file, Path.Combine(release.Tree, file.Path));
        }
    }

    /// <summary>Adds a file.</summary>
    public void Add(ReleaseFile file, string path)
    {
        Push((file.Sha256, file.Mode), path);
        Push((file.Sha256, Mode: null), path);
    }

    /// <summary>Puts a file with that content and mode at <paramref name="target"/>, whose folder exists; false when there is
    /// none.</summary>
    /// <remarks>A linked file's content is not read: the whole tree is verified before it runs.</remarks>
    public bool TryPlace(ReleaseFile file, string target)
    {
        if (Find(file, file.Mode) is { } equal && FileSystemCalls.TryLink(equal, target))
            return true;
        if (Find(file, mode: null) is not { } source)
            return false;
        File.Copy(source, target);
        File.SetUnixFileMode(target, FileModes.Of(file));
        // Further files link to the copy: the source has another mode, or as many links as the file system allows.
        Add(file, target);
        return true;
    }

    private void Push((string Sha256, string? Mode) key, string path)
    {
        if (!_places.TryGetValue(key, out Stack<string>? paths))
            _places.Add(key, paths = new Stack<string>(capacity: 1));
        paths.Push(path);
    }

    /// <summary>A file with that content and, unless it is null, that mode. Unusable files are examined only once.</summary>
    private string? Find(ReleaseFile file, string? mode)
    {
        if (!_places.TryGetValue((file.Sha256, mode), out Stack<string>? paths))
            return null;
        while (paths.TryPeek(out string? path))
        {
            if (new FileInfo(path) is { LinkTarget: null, Exists: true } info && info.Length == file.Size)
                return path;
            paths.Pop();
        }
        return null;
    }
}
