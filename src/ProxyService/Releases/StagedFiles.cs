using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;

namespace VersionManager.ProxyService.Releases;

/// <summary>The files that an upload expects, by SHA-256.</summary>
/// <remarks>The latest upload's are cached: a client may send a request per file, and each would parse the manifest.</remarks>
internal sealed class StagedFiles
{
    private readonly Lock _lock = new();
    private (ReleaseKey Key, Dictionary<string, ReleaseFile> Files)? _latest;

    /// <exception cref="RefusalException">No upload was begun.</exception>
    public IReadOnlyDictionary<string, ReleaseFile> Of(ReleaseKey key, string staging)
    {
        string manifest = Path.Combine(staging, WellKnown.ManifestName);
        if (!File.Exists(manifest))
        {
            throw new RefusalException(
                ProblemCode.ReleaseNotFound,
                $"No upload of {key} is under way.",
                "Send its release.json with POST /v1/releases first."
            );
        }
        lock (_lock)
        {
            if (_latest is { } latest && latest.Key == key)
                return latest.Files;
            IReadOnlyList<ReleaseFile> files = ReleaseManifestReader.Read(File.ReadAllBytes(manifest)).Files;
            _latest = (key, files.DistinctBy(file => file.Sha256).ToDictionary(file => file.Sha256));
            return _latest.Value.Files;
        }
    }

    /// <summary>Drops the cache, after a manifest was staged or when its upload ends.</summary>
    public void Forget()
    {
        lock (_lock)
            _latest = null;
    }
}
