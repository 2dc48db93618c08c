using System.Formats.Tar;
using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Images;

/// <summary>An entry and its position in the image. A file with hard links has several paths in the tree.</summary>
internal sealed record ImageFile(int Layer, int Number, LayerEntry Entry);

/// <summary>
/// The files that an image's layers make together (OCI image layer specification): each layer adds to those below it, replaces
/// files, and deletes files by whiteouts. Paths are encoded as in <see cref="LayerEntry"/>.
/// </summary>
/// <param name="archive">The image, for messages.</param>
internal sealed class ImageTree(ImageArchive archive)
{
    private const string Whiteout = ".wh.",
        Opaque = ".wh..wh..opq";
    private const int MaxLinks = 40,
        MaxDepth = 1000,
        MaxName = 255,
        MaxPath = 4095,
        MaxMetadata = 256 << 20;

    private static readonly ImageFile ImpliedFolder = new(
        -1,
        0,
        new LayerEntry(TarEntryType.Directory, "") { Mode = 0b111_101_101 }
    );

    private readonly Node _root = new(ImpliedFolder, -1, []);
    private long _bytes,
        _entries,
        _metadata;

    /// <summary>Applies an entry of the layer that is being read.</summary>
    /// <exception cref="ReleaseException">The entry is invalid, or the image exceeds a limit.</exception>
    public void Add(ImageFile file)
    {
        LayerEntry entry = file.Entry;
        string path = ResolveParent(entry.Name);
        (string parent, string name) = Split(path);
        Count(entry.Size, entry.TextLength + path.Length);
        if (name.StartsWith(Whiteout, StringComparison.Ordinal))
        {
            if (At(parent)?.Children is { } siblings)
                Delete(siblings, name == Opaque ? [.. siblings.Keys] : [name[Whiteout.Length..]], file.Layer);
            return;
        }
        if (name.Length == 0)
            return;
        CheckPath(path, entry.Link);
        Dictionary<string, Node> folder = MakeFolders(parent);
        folder[name] = entry.Type switch
        {
            TarEntryType.Directory => new Node(file, file.Layer, folder.GetValueOrDefault(name)?.Children ?? []),
            TarEntryType.HardLink => new Node(LinkTarget(entry), file.Layer, null),
            _ => new Node(file, file.Layer, null),
        };
    }

    /// <summary>Adds a folder unless something is at its path.</summary>
    public void EnsureFolder(string path)
    {
        if (Find(path) is null)
            Add(ImpliedFolder with { Entry = ImpliedFolder.Entry with { Name = Resolve(path) } });
    }

    /// <summary>Every path, with folders before their content.</summary>
    public IReadOnlyList<(string Path, ImageFile File)> List()
    {
        List<(string, ImageFile)> all = [];
        Collect(_root, "");
        return all;

        void Collect(Node folder, string prefix)
        {
            foreach ((string name, Node node) in folder.Children!.OrderBy(child => child.Key, StringComparer.Ordinal))
            {
                all.Add((prefix + name, node.File));
                if (node.Children is not null)
                    Collect(node, prefix + name + "/");
            }
        }
    }

    /// <summary>What a path leads to, following symbolic links; null for nothing.</summary>
    public ImageFile? Find(string path) => At(Resolve(path))?.File;

    /// <summary>A path with its symbolic links followed inside the image. It need not exist.</summary>
    public string Resolve(string path)
    {
        var left = new Stack<string>(Enumerable.Reverse(Names(path)));
        Stack<(string Name, Node? Node)> done = [];
        for (int links = 0; left.TryPop(out string? name); )
        {
            Node? next = (done.Count == 0 ? _root : done.Peek().Node)?.Children?.GetValueOrDefault(name);
            if (next?.File.Entry is { Type: TarEntryType.SymbolicLink, Link: var target })
            {
                if (++links > MaxLinks)
                    throw Invalid(path, "leads through a loop of symbolic links");
                if (target.StartsWith('/'))
                    done.Clear();
                foreach (string part in Enumerable.Reverse(Names(target)))
                    left.Push(part);
            }
            else if (name == "..")
                done.TryPop(out _);
            else if (name != ".")
                done.Push((name, next));
        }
        return string.Join('/', done.Reverse().Select(step => step.Name));
    }

    private static string[] Names(string path) => path.Split('/', StringSplitOptions.RemoveEmptyEntries);

    private static (string Parent, string Name) Split(string path)
    {
        int name = path.LastIndexOf('/') + 1;
        return (path[..name], path[name..]);
    }

    // A whiteout spares what its own layer adds, whichever comes first.
    private static void Delete(Dictionary<string, Node> folder, string[] names, int layer)
    {
        foreach (string name in names.Where(folder.ContainsKey))
        {
            Node node = folder[name];
            if (node.Children is { } children)
                Delete(children, [.. children.Keys], layer);
            if (node.Layer != layer && node.Children is null or { Count: 0 })
                folder.Remove(name);
        }
    }

    // A layer may write through a link of a lower one, such as that from /bin to /usr/bin.
    private string ResolveParent(string path)
    {
        (string parent, string name) = Split(ImagePath.Of(path));
        return $"{Resolve(parent)}/{name}".TrimStart('/');
    }

    private Node? At(string resolved) =>
        Names(resolved).Aggregate((Node?)_root, (node, name) => node?.Children?.GetValueOrDefault(name));

    private ImageFile LinkTarget(LayerEntry link) =>
        At(ResolveParent(link.Link)) is { Children: null } target
            ? target.File
            : throw Invalid(link.Name, $"is a hard link to the missing file '{LayerEntry.Decode(link.Link)}'");

    private Dictionary<string, Node> MakeFolders(string resolved)
    {
        Dictionary<string, Node> folder = _root.Children!;
        foreach (string name in Names(resolved))
        {
            if (folder.GetValueOrDefault(name)?.Children is not { } next)
            {
                Count(0, resolved.Length);
                folder[name] = new Node(ImpliedFolder, -1, next = []);
            }
            folder = next;
        }
        return folder;
    }

    private void CheckPath(string path, string link)
    {
        string[] names = Names(path);
        if (names.Length - 1 > MaxDepth)
            throw Invalid(path, $"is below more than {MaxDepth} folders");
        if (Math.Max(path.Length, link.Length) > MaxPath || names.Any(name => name.Length > MaxName))
            throw Invalid(path, $"exceeds Linux's limit of {MaxName} bytes per name or {MaxPath} per path");
        if (path.Contains('\0') || link.Contains('\0'))
            throw Invalid(path, "contains a NUL character");
    }

    private void Count(long bytes, long metadata)
    {
        _bytes += Math.Min(bytes, RootLimits.MaxBytes + 1);
        _metadata += metadata;
        if (RootLimits.Check(_bytes, ++_entries) is { } limit)
            throw archive.Fault(limit);
        if (_metadata > MaxMetadata)
            throw archive.Fault($"has more than the limit of {MaxMetadata >> 20} MiB of paths and extended attributes.");
    }

    private ReleaseException Invalid(string path, string why) =>
        archive.Fault(
            $"has a path '{LayerEntry.Decode(path[..Math.Min(path.Length, MaxName)])}' that {why}. Rebuild the image without it."
        );

    /// <summary>A path and the layer that added it. Only folders have children.</summary>
    private sealed record Node(ImageFile File, int Layer, Dictionary<string, Node>? Children);
}
