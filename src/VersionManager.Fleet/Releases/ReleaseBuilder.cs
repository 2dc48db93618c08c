using VersionManager.Contracts;
using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Releases;

/// <summary>Makes a release of a folder: hashes its files and writes <c>release.json</c> beside them.</summary>
/// <param name="folder">The folder.</param>
internal sealed class ReleaseBuilder(string folder)
{
    /// <summary>Whether an existing <c>release.json</c> is replaced.</summary>
    public bool Overwrite { get; init; }

    /// <summary>Patterns of entries to leave out, in addition to those of the ignore files.</summary>
    public IReadOnlyList<string> Exclude { get; init; } = [];

    /// <summary>Signs the manifest; null for an unsigned release.</summary>
    public ReleaseSigner? Signer { get; init; }

    /// <summary>Gets the number of hashed bytes and the total.</summary>
    public Action<long, long>? Progress { get; init; }

    /// <summary>Gets each warning, before anything is written.</summary>
    public Action<string>? Warn { get; init; }

    /// <summary>Is told which repositories and <c>.env</c> files were left out.</summary>
    public Action<string>? Note { get; init; }

    /// <summary>The names of the settings and secrets that the nodes get with the release.</summary>
    public IReadOnlyList<string> Settings { get; init; } = [];

    /// <summary>The folder of which this one is a copy without its excluded files; null if it is no copy.</summary>
    public string? Original { get; init; }

    /// <summary>Makes the release.</summary>
    /// <param name="manifest">The manifest without its files.</param>
    /// <param name="cancellation">Cancels; nothing is written then.</param>
    /// <exception cref="ReleaseException">The release cannot be made; nothing is written.</exception>
    public ReleaseFolder Build(ReleaseManifest manifest, CancellationToken cancellation)
    {
        if (!Directory.Exists(folder))
            throw new ReleaseException(
                ReleaseErrorKind.ReleaseFolderNotFound,
                folder,
                $"The folder '{folder}' does not exist. Give the folder with the application's files."
            );
        string target = TargetIn(folder, Overwrite);
        // Hashing can take minutes, so everything that can be refused is checked first.
        List<string> leftOut = [];
        IEnumerable<LocalEntry> entries = FolderScan.Entries(Original ?? folder, Exclude, leftOut);
        // The copy lacks the ignore files, and what they have not named.
        if (Original is not null)
        {
            _ = entries.Count();
            entries = FolderScan.Entries(folder, [.. LocalFiles.All, .. Exclude]);
        }
        manifest = WithMountPoints(WithoutScratchFiles(manifest, entries, cancellation));
        Report(
            [.. LocalFiles.FindMissingValues(Original ?? folder, manifest, leftOut, Settings)],
            ReleaseErrorKind.InvalidRelease,
            folder
        );
        if (LocalFiles.Describe(leftOut) is { } note)
            (Note ?? Warn)?.Invoke(TerminalText.EscapeLine(note));
        // Before the format's rules, which would only say that such a program is missing.
        Report([.. CommandChecks.Find(manifest)], ReleaseErrorKind.InvalidRelease, target);
        manifest = Validate(manifest, target);
        CheckContent(manifest, cancellation);
        manifest = manifest with { Files = Hash(manifest.Files, cancellation) };
        byte[] bytes = ReleaseManifestWriter.Write(manifest);
        byte[]? signature = Signer?.Sign(bytes, cancellation);
        string temporary = target + ".tmp",
            signatureFile = Path.Combine(folder, ReleaseSignature.FileName);
        File.WriteAllBytes(temporary, bytes);
        // The signature of an earlier manifest would make nodes take this one for tampered with.
        File.Delete(signatureFile);
        File.Move(temporary, target, overwrite: true);
        if (signature is not null)
            File.WriteAllBytes(signatureFile, signature);
        return new ReleaseFolder(folder, manifest, bytes, signature);
    }

    /// <summary>The path of the <c>release.json</c> that a release in a folder will have.</summary>
    /// <exception cref="ReleaseException">It exists, and is not to be replaced.</exception>
    public static string TargetIn(string folder, bool overwrite)
    {
        string target = Path.Combine(folder, WellKnown.ManifestName);
        return overwrite || !File.Exists(target)
            ? target
            : throw new ReleaseException(
                ReleaseErrorKind.ManifestExists,
                target,
                $"'{target}' exists. Replace it with -Force, or choose another folder: a published release should not change."
            );
    }

    // Of a scratch folder, only the subfolders matter. Those further down are a cache's, and differ from one build to the next.
    private static ReleaseManifest WithoutScratchFiles(
        ReleaseManifest manifest,
        IEnumerable<LocalEntry> entries,
        CancellationToken cancellation
    )
    {
        SortedSet<string> subfolders = new(StringComparer.Ordinal);
        ReleaseManifest listed = FolderScan.AddTo(manifest, entries.Where(IsShipped), cancellation);
        return listed with { EmptyFolders = [.. listed.EmptyFolders, .. subfolders.Except(TreeIndex.FoldersOf(listed))] };

        bool IsShipped(LocalEntry entry)
        {
            if (!manifest.IsInScratch(entry.Path))
                return true;
            IEnumerable<string> folders = TreeIndex.ParentsOf(entry.IsFolder ? entry.Path + "/" : entry.Path);
            subfolders.UnionWith(folders.Where(manifest.IsInScratch).Take(1));
            return false;
        }
    }

    // A checkout lacks the folder for uploads, because Git stores no empty folders.
    private static ReleaseManifest WithMountPoints(ReleaseManifest manifest)
    {
        string[] missing =
        [
            .. (manifest.Shared ?? [])
                .Union(manifest.Scratch ?? [])
                .Where(path => !manifest.CanMount(path))
                .Select(path => manifest.PathInTree(path)!),
        ];
        return manifest with
        {
            EmptyFolders = [.. manifest.EmptyFolders.Concat(missing).Except(missing.SelectMany(TreeIndex.ParentsOf))],
        };
    }

    private void CheckContent(ReleaseManifest manifest, CancellationToken cancellation)
    {
        Finding[] findings =
        [
            .. ContentChecks.Find(folder, manifest),
            .. ScriptChecks.Find(folder, manifest, manifest.Files.Select(file => file.Path), cancellation),
        ];
        Report(findings, ReleaseErrorKind.InvalidScript, folder);
        Report(AssetChecks.Find(folder, manifest), ReleaseErrorKind.InvalidRelease, folder);
        GitIgnoredFiles.Warn(folder, manifest, Warn, cancellation);
    }

    private void Report(IReadOnlyList<Finding> findings, ReleaseErrorKind kind, string path)
    {
        foreach (string warning in Finding.Summarize(findings.Where(finding => !finding.IsError)))
            Warn?.Invoke(warning);
        string errors = string.Join('\n', Finding.Summarize(findings.Where(finding => finding.IsError)));
        if (errors.Length > 0)
            throw new ReleaseException(kind, path, $"No release was made of '{folder}'. {errors}");
    }

    private List<ReleaseFile> Hash(IReadOnlyList<ReleaseFile> files, CancellationToken cancellation)
    {
        long total = files.Sum(file => file.Size),
            done = 0;
        var hashed = new List<ReleaseFile>(files.Count);
        foreach (ReleaseFile file in files)
        {
            cancellation.ThrowIfCancellationRequested();
            using FileStream content = File.OpenRead(Path.Combine(folder, file.Path));
            hashed.Add(file with { Size = content.Length, Sha256 = ContentDigest.Hex(content) });
            done += file.Size;
            Progress?.Invoke(done, total);
        }
        return hashed;
    }

    // Read back by the nodes' own rules, so that no node refuses a manifest made here.
    private static ReleaseManifest Validate(ReleaseManifest manifest, string target)
    {
        try
        {
            return ReleaseManifestReader.Read(ReleaseManifestWriter.Write(manifest));
        }
        catch (ReleaseFormatException error)
        {
            throw new ReleaseException(
                ReleaseErrorKind.InvalidRelease,
                target,
                $"No release was made of '{Path.GetDirectoryName(target)}'. {error.Message}",
                error
            );
        }
    }
}
