namespace VersionManager.Contracts.Releases;

/// <summary>The signature of a release: that of the publisher over the bytes of <c>release.json</c>, which name every file by its
/// SHA-256. It is what <c>ssh-keygen -Y sign</c> writes (SSHSIG, armored); several publishers' stand one after another.</summary>
public static class ReleaseSignature
{
    /// <summary>The name of the signature's file, beside the manifest.</summary>
    public const string FileName = WellKnown.ManifestName + ".sig";

    /// <summary>The signature's namespace: a signature made for another purpose is none of a release.</summary>
    public const string Namespace = "vmproxy-release";

    /// <summary>The header that has the signature, in base64, when an operator sends the manifest.</summary>
    public const string Header = "VM-Signature";

    /// <summary>The most bytes that a release's signatures may have; one by the longest RSA key has 6,000.</summary>
    public const int MaximalLength = 16 << 10;

    private const string End = "-----END SSH SIGNATURE-----";

    /// <summary>The content of a signature file as OpenSSH reads it: ASCII with LF line endings.</summary>
    /// <remarks>
    /// Windows PowerShell's <c>&gt;&gt;</c> appends UTF-16 to an ASCII file, so one file may mix encodings. Signatures are ASCII,
    /// which is what remains of every encoding without its zero bytes and byte order marks.
    /// </remarks>
    public static string Normalize(ReadOnlySpan<byte> signatures) =>
        TextFile.DecodeTrimmed(Array.FindAll(signatures.ToArray(), value => value is > 0 and < 0x80));

    /// <summary>Each publisher's signature; the whole text where it is none.</summary>
    public static IReadOnlyList<string> Split(ReadOnlySpan<byte> signatures)
    {
        string text = Normalize(signatures);
        string[] all = [.. text.Split(End).SkipLast(1).Select(signature => signature.TrimStart() + End + "\n")];
        return all.Length > 0 ? all : [text];
    }
}
