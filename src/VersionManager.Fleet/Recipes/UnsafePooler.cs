using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Recipes;

/// <summary>Finds releases with the PostgreSQL recipe of 0.4.0. The node's daemon may be too old to do so.</summary>
internal static class UnsafePooler
{
    private const string FactsFile = "recipe/sql/pooler-facts.sql",
        FactsOf040 = "c709b447589cb365ec8652ba02fe51a5d0400451ce76407865a0cd99b19f8fb3";

    /// <summary>The warning about a release; null if it has another recipe.</summary>
    public static string? Describe(ReleaseManifest release) =>
        release.Files.Any(file => file is { Path: FactsFile, Sha256: FactsOf040 })
            ? $"{release.Application} {release.Version} has the PostgreSQL recipe of 0.4.0. With POOLER_PORT, any role can make "
                + "its pooler admit everybody as a superuser. Remove POOLER_PORT while this version is active, or switch to a "
                + "release of this module."
            : null;

    /// <summary>The warnings about some of a node's versions.</summary>
    public static async Task<List<string>> FindAsync(
        VmNode node,
        IEnumerable<(string Application, Version Version)> versions,
        CancellationToken cancellation
    )
    {
        List<string> warnings = [];
        foreach ((string application, Version version) in versions)
        {
            try
            {
                byte[] manifest = await node.Client.GetManifestAsync(application, version, cancellation).ConfigureAwait(false);
                if (Describe(ReleaseManifestReader.Read(manifest)) is { } warning)
                    warnings.Add(warning);
            }
            catch (Exception error) when (error is ProblemException or ReleaseFormatException)
            {
                // The node no longer has the release, or it is of a later module.
            }
        }
        return warnings;
    }
}
