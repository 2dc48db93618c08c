using VersionManager.Contracts;
using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Releases;

/// <summary>Makes a release of a folder: hashes its files and writes <c>release.json</c> beside them.</summary>
internal static class ReleaseBuilder
{
    /// <summary>Makes the release.</summary>
    /// <param name="folder">The folder; its whole content becomes the release tree.</param>
    /// <param name="manifest">The manifest without its files.</param>
    /// <param name="overwrite">Whether an existing <c>release.json</c> is replaced.</param>
    /// <param name="sign">Signs the manifest's bytes; null for a release without a signature.</param>
    /// <param name="progress">Gets the number of hashed bytes and the total.</param>
    /// <param name="cancellation">Cancels; nothing is written then.</param>
    /// <exception cref="ReleaseException">The release cannot be made; nothing is written.</exception>
    public static ReleaseFolder Build(
        string folder,
        ReleaseManifest manifest,
        bool overwrite,
        Func<byte[], CancellationToken, byte[]>? sign,
        Action<long, long> progress,
        CancellationToken cancellation
    )
    {
        if (!Directory.Exists(folder))
            throw new ReleaseException(
                ReleaseErrorKind.ReleaseFolderNotFound,
                folder,
                $"The folder '{folder}' does not exist. Give the folder with the application's files."
            );
        string target = TargetIn(folder, overwrite);
        manifest = FolderScan.AddTo(manifest, FolderScan.Entries(folder), cancellation);
        long total = manifest.Files.Sum(file => file.Size),
            done = 0;
        List<ReleaseFile> entries = new(manifest.Files.Count);
        foreach (ReleaseFile file in manifest.Files)
        {
            cancellation.ThrowIfCancellationRequested();
            using FileStream content = File.OpenRead(Path.Combine(folder, file.Path));
            entries.Add(file with { Size = content.Length, Sha256 = ContentDigest.Hex(content) });
            progress(done += file.Size, total);
        }
        (byte[] bytes, ReleaseManifest read) = Write(manifest with { Files = entries }, target);
        byte[]? signature = sign?.Invoke(bytes, cancellation);
        string temporary = target + ".tmp",
            signatureFile = Path.Combine(folder, ReleaseSignature.FileName);
        File.WriteAllBytes(temporary, bytes);
        // The signature of an earlier manifest would make nodes take this one for tampered with.
        File.Delete(signatureFile);
        File.Move(temporary, target, overwrite: true);
        if (signature is not null)
            File.WriteAllBytes(signatureFile, signature);
        return new ReleaseFolder(folder, read, bytes, signature);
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

    // Read back by the nodes' own rules, so that no node refuses a manifest made here.
    private static (byte[] Bytes, ReleaseManifest Manifest) Write(ReleaseManifest manifest, string target)
    {
        try
        {
            byte[] bytes = ReleaseManifestWriter.Write(manifest);
            return (bytes, ReleaseManifestReader.Read(bytes));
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
