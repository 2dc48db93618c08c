using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;

namespace VersionManager.ProxyService.Releases;

/// <summary>
/// Decides whether a release may come to this node, before a byte of it is fetched and again before it runs. The order of checks
/// matters: first the manifest's format, then its publisher, then its content.
/// </summary>
/// <param name="verdicts">Knows which versions are obsolete or withdrawn here.</param>
/// <param name="publishers">The publishers that the node trusts.</param>
/// <param name="clock">The clock of expiry.</param>
/// <param name="log">The log.</param>
internal sealed class ReleaseAdmission(
    IReleaseVerdicts verdicts,
    TrustedPublishers publishers,
    TimeProvider clock,
    ILogger<ReleaseAdmission> log
)
{
    /// <summary>Counts the releases that were refused because they, or their signatures, are not what they should be.</summary>
    public RefusalCounts Refused { get; } = new();

    /// <summary>Whether a release was refused for what its source sent, so that another node may have a good one.</summary>
    public static bool IsOfTheSource(ProblemCode code) =>
        code
            is ProblemCode.InvalidRelease
                or ProblemCode.ReleaseTampered
                or ProblemCode.ReleaseUnsigned
                or ProblemCode.ReleaseUntrusted;

    /// <summary>Reads a <c>release.json</c> and checks everything that it tells.</summary>
    /// <param name="signed">The manifest and its signature.</param>
    /// <param name="announced">The announced version; null when an operator sends the release, which may then be any.</param>
    /// <param name="source">The node that sent it; null for an operator, who may bring a withdrawn version back.</param>
    /// <param name="cancellation">Cancels the operation.</param>
    /// <exception cref="RefusalException">The release may not come to this node; the problem says why.</exception>
    public async Task<ReleaseManifest> AdmitAsync(
        SignedManifest signed,
        ReleaseKey? announced,
        IPAddress? source,
        CancellationToken cancellation
    )
    {
        ReleaseManifest read;
        try
        {
            read = ReleaseManifestReader.Read(signed.Manifest);
        }
        catch (ReleaseFormatException e)
        {
            throw new RefusalException(ProblemCode.InvalidRelease, "release.json breaks the format.", e.Message, e);
        }
        var key = new ReleaseKey(read.Application, read.Version);
        string origin = Describe(source);
        if (await publishers.FindFaultAsync(key, signed, cancellation) is { } fault)
            throw Noted(key, origin, fault);
        if (announced is { } expected && expected != key)
        {
            throw Noted(
                key,
                origin,
                new RefusalException(
                    ProblemCode.ReleaseTampered,
                    $"The release announced as {expected} is a release of {key}.",
                    "Check the node that announced it."
                )
            );
        }
        Check(read, origin, published: source is null);
        return read;
    }

    /// <summary>Checks a release of this node before it runs: other publishers may be trusted by now.</summary>
    /// <returns>Why it may not run; null where it may.</returns>
    public async Task<RefusalException?> FindFaultAsync(Release release, CancellationToken cancellation)
    {
        if (await publishers.FindFaultAsync(release.Key, SignedManifest.Read(release.Folder), cancellation) is { } fault)
            return Noted(release.Key, "this node", fault);
        IReadOnlyList<TreeFault> faults = await TreeVerifier.FindFaultsAsync(release.Tree, release.Manifest, cancellation);
        HashSet<string> emptyFolders = [.. release.Manifest.EmptyFolders];
        TreeFault[] damage = [.. faults.Where(fault => !fault.IsMissing || !emptyFolders.Contains(fault.Path))];
        if (damage.Length > 0)
            return Tampered(release.Key, "this node", damage);
        // A 0.1.0 daemon stored the release without its empty folders.
        if (faults.Count > 0)
            TreeFolders.Create(release.Tree, release.Manifest);
        return null;
    }

    /// <summary>Checks the conditions that may change while a release is on the node. A version that has served here starts again
    /// also after its release has expired.</summary>
    /// <exception cref="RefusalException">The version may not start.</exception>
    public void Check(Release release)
    {
        if (release.HasServed)
            CheckObsolete(release.Key);
        else
            Check(release.Manifest);
    }

    /// <summary>Checks the conditions that may change while a release is on its way to the node.</summary>
    /// <param name="manifest">The release.</param>
    /// <exception cref="RefusalException">The version has become obsolete or withdrawn, or the release has expired.</exception>
    public void Check(ReleaseManifest manifest) => Check(manifest, "this node", published: false);

    /// <summary>Checks that a version may still come to this node.</summary>
    /// <exception cref="RefusalException">The version is obsolete or withdrawn.</exception>
    public void CheckObsolete(ReleaseKey key)
    {
        if (verdicts.ObsoleteReason(key) is { } reason)
        {
            if (verdicts.IsWithdrawn(key))
                throw new RefusalException(
                    ProblemCode.VersionWithdrawn,
                    $"{key} was withdrawn: {reason}",
                    "It comes back when it is published again (Publish-AppVersion)."
                );
            throw new RefusalException(
                ProblemCode.VersionObsolete,
                $"{key} is obsolete on this node: {reason}",
                "An obsolete version never comes back: publish its content under a higher version."
            );
        }
    }

    /// <summary>The refusal of a release whose tree differs from its manifest.</summary>
    /// <param name="release">The release.</param>
    /// <param name="source">The node that sent it; null for an operator.</param>
    /// <param name="faults">The differences, at least one.</param>
    public RefusalException Tampered(ReleaseKey release, IPAddress? source, IReadOnlyList<TreeFault> faults) =>
        Tampered(release, Describe(source), faults);

    private RefusalException Tampered(ReleaseKey release, string origin, IReadOnlyList<TreeFault> faults)
    {
        string more = faults.Count > 1 ? $" (and {faults.Count - 1} more)" : "";
        return Noted(
            release,
            origin,
            new RefusalException(
                ProblemCode.ReleaseTampered,
                $"The release of {release} differs from its manifest: '{faults[0].Path}' {faults[0].Message}{more}.",
                "Publish it again from files that you trust."
            )
        );
    }

    private void Check(ReleaseManifest manifest, string origin, bool published)
    {
        var key = new ReleaseKey(manifest.Application, manifest.Version);
        if (!published || !verdicts.IsWithdrawn(key))
            CheckObsolete(key);
        if (manifest.Expires is { } expires && expires <= clock.GetUtcNow())
        {
            throw Noted(
                key,
                origin,
                new RefusalException(
                    ProblemCode.ReleaseExpired,
                    $"The release of {key} expired at {expires:u}.",
                    "Make the release again with a later 'expires', or with none."
                )
            );
        }
    }

    private RefusalException Noted(ReleaseKey release, string origin, RefusalException refusal)
    {
        Refused.Add(refusal.Code);
        ReleaseLog.Refused(log, release.ToString(), origin, refusal.Code, refusal.Title);
        return refusal;
    }

    private static string Describe(IPAddress? source) => source is null ? "an operator" : $"node {source}";
}
