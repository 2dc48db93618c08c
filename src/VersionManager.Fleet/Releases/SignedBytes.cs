using System.Text;
using VersionManager.Contracts;
using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Releases;

/// <summary>Recovers the signed bytes of a <c>release.json</c> that Git or an editor has converted or reformatted.</summary>
/// <remarks>This makes no trust decision: nodes still verify the exact bytes that they receive.</remarks>
internal static class SignedBytes
{
    private static readonly Encoding[] Encodings =
    [
        new UTF8Encoding(encoderShouldEmitUTF8Identifier: false),
        Encoding.UTF8,
        Encoding.Unicode,
    ];

    /// <summary>The form of a valid manifest that a signature matches, and the normalized signatures.</summary>
    /// <returns>The manifest unchanged if no form matches, or this machine cannot check. The node then decides.</returns>
    public static (byte[] Manifest, byte[] Signature) Restore(byte[] manifest, byte[] signatures)
    {
        signatures = Encoding.ASCII.GetBytes(ReleaseSignature.Normalize(signatures));
        if (signatures.Length > ReleaseSignature.MaximalLength)
            return (manifest, signatures);
        try
        {
            return (FindSignedForm(manifest, ReleaseSignature.Split(signatures)) ?? manifest, signatures);
        }
        catch (Exception error) when (error is ReleaseException or IOException or UnauthorizedAccessException)
        {
            // Publishing requires neither ssh-keygen nor a writable temporary folder.
            return (manifest, signatures);
        }
    }

    private static byte[]? FindSignedForm(byte[] manifest, IReadOnlyList<string> signatures)
    {
        string file = Path.GetTempFileName();
        try
        {
            return FormsOf(manifest).FirstOrDefault(form => signatures.Any(signature => Matches(form, signature)));
        }
        finally
        {
            File.Delete(file);
        }

        bool Matches(byte[] form, string signature)
        {
            File.WriteAllText(file, signature);
            return SshKeygen.Run(["check-novalidate", "-s", file], form, CancellationToken.None).Succeeded;
        }
    }

    // JSON strings cannot contain raw line breaks, so all forms have the same values.
    private static IEnumerable<byte[]> FormsOf(byte[] manifest)
    {
        yield return manifest;
        yield return ReleaseManifestWriter.Write(ReleaseManifestReader.Read(manifest));
        string unix = string.Join('\n', TextFile.Decode(manifest).Trim().Split('\n').Select(line => line.TrimEnd()));
        string windows = unix.Replace("\n", "\r\n", StringComparison.Ordinal);
        // On Windows, New-AppRelease writes CRLF and a final LF.
        (string Body, string End)[] texts = [(unix, "\n"), (windows, "\n"), (windows, "\r\n"), (unix, ""), (windows, "")];
        foreach (Encoding encoding in Encodings)
        {
            foreach ((string body, string end) in texts)
                yield return [.. encoding.GetPreamble(), .. encoding.GetBytes(body + end)];
        }
    }
}
