using System.Collections.Concurrent;
using System.Security.Cryptography;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Kernel.Tools;
using VersionManager.ProxyService.Signing;

namespace VersionManager.ProxyService.Releases;

/// <summary>
/// The publishers whose releases the node runs: a file of <c>ssh-keygen</c> ("ALLOWED SIGNERS" in its manual), whose principals
/// are applications. Without that file the node runs every release, signed or not.
/// </summary>
/// <param name="file">The file, which may come, change and go while the daemon runs.</param>
/// <param name="threshold">By how many of the file's keys a release must be signed, at least 1.</param>
/// <param name="folder">A folder for what does not outlive the daemon.</param>
/// <param name="tools">Runs <c>ssh-keygen</c>.</param>
/// <param name="clock">The clock by which a verdict grows old.</param>
internal sealed class TrustedPublishers(string file, int threshold, string folder, ToolRunner tools, TimeProvider clock)
{
    // An upload, its commit and the version's start are one verdict. A key whose time is over is noticed soon after.
    private static readonly TimeSpan VerdictLifetime = TimeSpan.FromMinutes(1);

    private readonly SignatureVerifier _verifier = new(ReleaseSignature.Namespace, folder, tools);
    private readonly ConcurrentDictionary<string, long> _verified = new(StringComparer.Ordinal);

    /// <summary>Whether the node runs only releases that a trusted publisher signed.</summary>
    public bool AreRequired => File.Exists(file);

    /// <summary>Why the node does not trust a release; null where it does.</summary>
    /// <param name="release">The application and version that the manifest names.</param>
    /// <param name="signed">The manifest and its signature.</param>
    /// <param name="cancellation">Cancels the operation.</param>
    /// <exception cref="ToolMissingException">The node has no <c>ssh-keygen</c>.</exception>
    public async Task<RefusalException?> FindFaultAsync(ReleaseKey release, SignedManifest signed, CancellationToken cancellation)
    {
        if (!AreRequired)
            return null;
        if (signed.Signature is null)
        {
            return new RefusalException(
                ProblemCode.ReleaseUnsigned,
                $"The release of {release} has no signature, and this node runs only releases signed by a trusted publisher.",
                "Sign it (New-AppRelease -SigningKey), and publish it again."
            );
        }
        byte[] signers = InputFile.Read(file, InputFile.ListLimit);
        string verdict = string.Join(
            ' ',
            new[] { signers, signed.Manifest, signed.Signature }.Select(bytes => Convert.ToHexString(SHA256.HashData(bytes)))
        );
        if (_verified.TryGetValue(verdict, out long since) && clock.GetElapsedTime(since) < VerdictLifetime)
            return null;
        HashSet<string> keys = [];
        RefusalException? fault = null;
        foreach (string signature in ReleaseSignature.Split(signed.Signature))
        {
            (SignatureVerdict result, string key) = await _verifier.VerifyAsync(
                release.Application,
                signed.Manifest,
                signature,
                signers,
                cancellation
            );
            if (result == SignatureVerdict.Trusted)
                keys.Add(key);
            else
                fault ??= Explain(release, result, key);
            if (keys.Count == threshold)
                break;
        }
        if (keys.Count == 0)
            return fault;
        if (keys.Count < threshold)
        {
            return new RefusalException(
                ProblemCode.ReleaseUntrusted,
                $"{release} was signed with {keys.Count} of the {threshold} keys that this node asks for.",
                "Have another publisher sign it, and publish it again: "
                    + $"ssh-keygen -Y sign -n {ReleaseSignature.Namespace} -f KEY < release.json >> {ReleaseSignature.FileName}"
            );
        }
        foreach ((string old, long then) in _verified)
        {
            if (clock.GetElapsedTime(then) >= VerdictLifetime)
                _verified.TryRemove(old, out _);
        }
        _verified[verdict] = clock.GetTimestamp();
        return null;
    }

    /// <summary>Why a signature was refused.</summary>
    private RefusalException Explain(ReleaseKey release, SignatureVerdict verdict, string key)
    {
        if (verdict == SignatureVerdict.Mismatch)
        {
            return new RefusalException(
                ProblemCode.ReleaseTampered,
                $"The signature of {release} does not belong to its release.json.",
                "The file changed after it was signed, or the signature was made for another purpose. Git or an editor may "
                    + "have changed its line endings, encoding or indentation. Make the release again from files that you trust."
            );
        }
        return new RefusalException(
            ProblemCode.ReleaseUntrusted,
            verdict == SignatureVerdict.KeyOutOfTime
                ? $"The key that signed {release} is not valid at this time: {key}."
                : $"This node does not trust the key that signed {release} for '{release.Application}': {key}.",
            $"Sign it with a key that {file} allows, or add the key there (Install-VmNode -AllowedSigner); then publish it again."
        );
    }
}
