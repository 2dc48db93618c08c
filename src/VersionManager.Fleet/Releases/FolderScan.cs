using VersionManager.Contracts;
using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Releases;

/// <summary>Lists what a folder contributes to a release, without following links or reading files.</summary>
internal static class FolderScan
{
    private const string HowToExclude = "leave it out with -Exclude or .releaseignore";

    private static readonly string UnknownDigest = new('0', 64);

    /// <summary>The files, links and empty folders that neither <paramref name="exclude"/> nor an ignore file excludes.</summary>
    /// <param name="folder">The folder.</param>
    /// <param name="exclude">Patterns.</param>
    /// <param name="leftOut">Gets the paths of the <see cref="LocalFiles"/> that no pattern names.</param>
    /// <exception cref="ReleaseException">A pattern is invalid.</exception>
    public static IEnumerable<LocalEntry> Entries(string folder, IEnumerable<string> exclude, List<string>? leftOut = null) =>
        Entries(new DirectoryInfo(folder), "", IgnoreRules.Of(folder, exclude), leftOut);

    /// <summary>Adds entries to a manifest. The files' digests are placeholders.</summary>
    /// <exception cref="ReleaseException">An entry cannot be part of a release, or there are too many.</exception>
    public static ReleaseManifest AddTo(ReleaseManifest manifest, IEnumerable<LocalEntry> entries, CancellationToken cancellation)
    {
        List<ReleaseFile> files = [];
        List<ReleaseLink> links = [];
        List<string> folders = [];
        foreach (LocalEntry entry in entries)
        {
            cancellation.ThrowIfCancellationRequested();
            if (HasInvalidName(entry))
                throw Unsupported(entry, $"has a name or link target that is not UTF-8. Rename it, or {HowToExclude}.");
            if (entry.LinkTarget is { } target)
                Add(links, new ReleaseLink(entry.Path, target), entry, "symbolic links");
            else if (entry.IsFolder)
                Add(folders, entry.Path, entry, "empty folders");
            else if (entry.Info is FileInfo file && entry.IsRegularFile())
                Add(files, new(entry.Path, LocalFileMode.Of(file.FullName), file.Length, UnknownDigest), entry, "files");
            else
                throw SpecialFile(entry);
        }
        ReleaseManifest listed = manifest with { Files = files, Links = links, EmptyFolders = folders };
        return listed with { Files = [.. files.Select(file => LocalFileMode.In(listed, file))] };
    }

    /// <summary>The error for an entry that is no file, folder or link.</summary>
    public static ReleaseException SpecialFile(LocalEntry entry) =>
        Unsupported(entry, $"is a socket, named pipe or device. Remove it, or {HowToExclude}.");

    private static IEnumerable<LocalEntry> Entries(DirectoryInfo folder, string prefix, IgnoreRules rules, List<string>? leftOut)
    {
        rules = rules.Enter(folder.FullName, prefix.AsSpan().Count('/'));
        foreach (FileSystemInfo info in folder.EnumerateFileSystemInfos().OrderBy(info => info.Name, StringComparer.Ordinal))
        {
            var entry = new LocalEntry(prefix + info.Name, info);
            if (ReleaseFolder.NotInTree.Contains(entry.Path) || entry.Path == WellKnown.ManifestName + ".tmp")
                continue;
            if (info.Name == IgnoreRules.FileName || rules.Excludes(entry))
                continue;
            if (LocalFiles.KindOf(entry) is { } kind && !rules.Names(entry, kind))
            {
                leftOut?.Add(entry.Path);
                continue;
            }
            IEnumerable<LocalEntry> content =
                entry.IsFolder && !HasInvalidName(entry) ? Entries((DirectoryInfo)info, entry.Path + "/", rules, leftOut) : [];
            foreach (LocalEntry inner in content.DefaultIfEmpty(entry))
                yield return inner;
        }
    }

    // .NET decodes invalid bytes as U+FFFD, and then cannot find the file by that name.
    private static bool HasInvalidName(LocalEntry entry) =>
        entry.LinkTarget?.Contains('\uFFFD') ?? (entry.Path.Contains('\uFFFD') && !Path.Exists(entry.Info.FullName));

    private static void Add<T>(List<T> list, T item, LocalEntry entry, string kind)
    {
        if (list.Count == ReleaseManifestReader.MaximalFiles)
        {
            throw new ReleaseException(
                ReleaseErrorKind.InvalidRelease,
                entry.Info.FullName,
                $"A release has at most {list.Count} {kind}, and '{entry.Info.FullName}' is one too many. "
                    + "Leave some out with -Exclude or .releaseignore, or use a container image."
            );
        }
        list.Add(item);
    }

    private static ReleaseException Unsupported(LocalEntry entry, string reason) =>
        new(ReleaseErrorKind.UnsupportedFile, entry.Info.FullName, $"'{entry.Info.FullName}' {reason}");
}
