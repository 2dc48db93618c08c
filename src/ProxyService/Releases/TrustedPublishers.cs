using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Kernel.Tools;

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
    private const string Tool = "ssh-keygen";

    // An upload, its commit and the version's start are one verdict. A key whose time is over is noticed soon after.
    private static readonly TimeSpan VerdictLifetime = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, long> _verified = new(StringComparer.Ordinal);

    /// <summary>Whether the node runs only releases that a trusted publisher signed.</summary>
    public bool AreRequired => File.Exists(file);

    /// <summary>Why the node does not trust a release; null where it does.</summary>
    /// <param name="release">The application and version that the manifest names.</param>
    /// <param name="signed">The manifest and its signature.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="ToolMissingException">The node has no <c>ssh-keygen</c>.</exception>
    public async Task<RefusalException?> FindFaultAsync(ReleaseKey release, SignedManifest signed, CancellationToken cancellation)
    {
        if (!AreRequired)
            return null;
        if (signed.Signature is null)
        {
            return new RefusalException(
                ProblemCode.ReleaseUnsigned,
                $"The release of {release} has no signature, and this node runs only what a publisher signed whom it trusts.",
                "Sign it (New-AppRelease -SigningKey), and publish it again."
            );
        }
        byte[] signers = await File.ReadAllBytesAsync(file, cancellation);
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
            (string? key, RefusalException? refusal) = await VerifyAsync(
                release,
                signed.Manifest,
                signature,
                signers,
                cancellation
            );
            if (key is not null)
                keys.Add(key);
            fault ??= refusal;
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

    /// <summary>The fingerprint of the trusted key that made one signature; or why it is not trusted.</summary>
    private async Task<(string? Key, RefusalException? Fault)> VerifyAsync(
        ReleaseKey release,
        byte[] manifest,
        string signature,
        byte[] signers,
        CancellationToken cancellation
    )
    {
        string path = Path.Combine(folder, $"{Guid.NewGuid():N}.sig");
        string signersPath = Path.ChangeExtension(path, "signers");
        try
        {
            await File.WriteAllTextAsync(path, signature, Encoding.Latin1, cancellation);
            // ssh-keygen reads neither byte order marks nor UTF-16.
            await File.WriteAllTextAsync(signersPath, TextFile.DecodeTrimmed(signers), cancellation);
            ToolResult result = await RunAsync("verify", "-f", signersPath, "-I", release.Application);
            if (result.Succeeded)
                return (KeyOf(result), null);
            return (null, Explain(release, result, await RunAsync("check-novalidate")));
        }
        finally
        {
            File.Delete(path);
            File.Delete(signersPath);
        }

        Task<ToolResult> RunAsync(params string[] arguments) =>
            tools.RunAsync(
                Tool,
                ["-Y", .. arguments, "-n", ReleaseSignature.Namespace, "-s", path],
                manifest.AsMemory(),
                cancellation: cancellation
            );
    }

    // The last word of "Good "vmproxy-release" signature for web with ED25519 key SHA256:...".
    private static string KeyOf(ToolResult result) => result.Output.Trim().Split(' ')[^1];

    /// <summary>Why a signature was refused.</summary>
    /// <param name="release">The release.</param>
    /// <param name="result">What the tool said of the signature and the trusted publishers.</param>
    /// <param name="alone">What it said of the signature alone, and so of the key that made it.</param>
    private RefusalException Explain(ReleaseKey release, ToolResult result, ToolResult alone)
    {
        if (!alone.Succeeded)
        {
            return new RefusalException(
                ProblemCode.ReleaseTampered,
                $"The signature of {release} does not belong to its release.json.",
                "The file changed after it was signed, or the signature was made for another purpose. Git or an editor may "
                    + "have changed its line endings, encoding or indentation. Make the release again from files that you trust."
            );
        }
        string key = KeyOf(alone);
        bool isOutOfTime =
            result.Error.Contains("key has expired", StringComparison.Ordinal)
            || result.Error.Contains("key is not yet valid", StringComparison.Ordinal);
        return new RefusalException(
            ProblemCode.ReleaseUntrusted,
            isOutOfTime
                ? $"The key that signed {release} is not valid at this time: {key}."
                : $"This node does not trust the key that signed {release} for '{release.Application}': {key}.",
            $"Sign it with a key that {file} allows, or add the key there (Install-VmNode -AllowedSigner); then publish it again."
        );
    }
}
