namespace VersionManager.Contracts.Releases;

/// <summary>Looks up the entries of a manifest by path, without touching a file system.</summary>
/// <param name="manifest">The manifest. If it lists a path twice, the first entry counts.</param>
public sealed class TreeIndex(ReleaseManifest manifest)
{
    // MAXSYMLINKS in Linux.
    private const int MaximalLinkDepth = 40;

    /// <summary>The regular files.</summary>
    public IReadOnlyDictionary<string, ReleaseFile> Files { get; } =
        manifest.Files.DistinctBy(file => file.Path).ToDictionary(file => file.Path);

    /// <summary>The target of each symbolic link.</summary>
    public IReadOnlyDictionary<string, string> Links { get; } =
        manifest.Links.DistinctBy(link => link.Path).ToDictionary(link => link.Path, link => link.Target);

    /// <summary>Every path that a manifest lists: files, links and empty folders.</summary>
    public static IEnumerable<string> PathsOf(ReleaseManifest manifest) =>
        manifest.Files.Select(file => file.Path).Concat(manifest.Links.Select(link => link.Path)).Concat(manifest.EmptyFolders);

    /// <summary>Every folder below the root of a tree, listed or implied.</summary>
    public static IReadOnlySet<string> FoldersOf(ReleaseManifest manifest) =>
        PathsOf(manifest).SelectMany(ParentsOf).Concat(manifest.EmptyFolders).ToHashSet();

    /// <summary>The folders that contain a relative path, outermost first.</summary>
    public static IEnumerable<string> ParentsOf(string path)
    {
        for (int slash = path.IndexOf('/'); slash > 0; slash = path.IndexOf('/', slash + 1))
            yield return path[..slash];
    }

    /// <summary>Whether a relative path is a link or passes through one.</summary>
    public bool CrossesLink(string path) => ParentsOf(path).Append(path).Any(Links.ContainsKey);

    /// <summary>Follows the tree's links as the guest would.</summary>
    /// <param name="path">A path in the guest: absolute, or relative to the tree.</param>
    /// <returns>A relative path inside the tree, an absolute path outside it, or null for a loop. It need not exist.</returns>
    public string? Resolve(string path)
    {
        var pending = new Stack<string>();
        string current = Enter(manifest.Path, path, pending);
        int followed = 0;
        while (pending.TryPop(out string? name) && current.Length <= 2 * ReleaseRules.MaximalPathLength)
        {
            if (name == "..")
                current = current[..Math.Max(0, current.LastIndexOf('/'))];
            else if (!Links.TryGetValue(Relative($"{current}/{name}"), out string? target))
                current = $"{current}/{name}";
            else if (++followed <= MaximalLinkDepth)
                current = Enter(current, target, pending);
            else
                return null;
        }
        return current.Length == 0 ? "/" : Relative(current);
    }

    /// <summary>Queues the components of a path, and returns the folder in which they start.</summary>
    private static string Enter(string folder, string path, Stack<string> pending)
    {
        foreach (string name in path.Split('/').Where(name => name is not ("" or ".")).Reverse())
            pending.Push(name);
        return path.StartsWith('/') ? "" : folder;
    }

    private string Relative(string absolute) =>
        ReleaseRules.Covers(manifest.Path, absolute) ? absolute[manifest.Path.Length..].TrimStart('/') : absolute;
}
