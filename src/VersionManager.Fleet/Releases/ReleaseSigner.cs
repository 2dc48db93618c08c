using System.Text;
using VersionManager.Contracts;
using VersionManager.Contracts.Releases;

namespace VersionManager.Fleet.Releases;

/// <summary>Signs manifests and records with an SSH key, by OpenSSH's <c>ssh-keygen</c> on this machine.</summary>
/// <param name="keyFile">A private key; or a public key whose private half an SSH agent has.</param>
/// <param name="signatureNamespace">The purpose of the signatures.</param>
/// <param name="subject">What is signed, for error messages.</param>
internal sealed class ReleaseSigner(
    string keyFile,
    string signatureNamespace = ReleaseSignature.Namespace,
    string subject = "the release"
)
{
    /// <summary>The signature of a manifest's bytes. It may take until somebody touches the hardware that has the key.</summary>
    /// <exception cref="ReleaseException">The key cannot sign, or this machine has no <c>ssh-keygen</c>.</exception>
    public byte[] Sign(byte[] manifest, CancellationToken cancellation)
    {
        if (!File.Exists(keyFile))
            throw Failed("There is no such file.");
        try
        {
            // ssh-keygen would read an endless file until memory runs out.
            _ = InputFile.Read(keyFile);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            throw Failed(unreadable.Message);
        }
        (bool succeeded, byte[] signature, string error) = SshKeygen.Run(
            ["sign", "-f", keyFile],
            manifest,
            cancellation,
            signatureNamespace
        );
        if (!succeeded && KeyPair().Any(file => !Normalized(file).SequenceEqual(InputFile.Read(file))))
            (succeeded, signature, error) = SignWithNormalizedCopy(manifest, cancellation);
        return succeeded ? signature : throw Failed(Explain(error));
    }

    // ssh-keygen rejects a key with CRLF, a byte order mark or no final line feed, and cannot read one from a pipe.
    private (bool, byte[], string) SignWithNormalizedCopy(byte[] manifest, CancellationToken cancellation)
    {
        // Only this user can enter the folder.
        DirectoryInfo folder = Directory.CreateTempSubdirectory("vm-sign-");
        try
        {
            foreach (string file in KeyPair())
            {
                File.WriteAllBytes(CopyOf(file), Normalized(file));
                // ssh-keygen must still reject a key whose original others can read.
                if (!OperatingSystem.IsWindows())
                    File.SetUnixFileMode(CopyOf(file), File.GetUnixFileMode(file));
            }
            return SshKeygen.Run(["sign", "-f", CopyOf(keyFile)], manifest, cancellation, signatureNamespace);
        }
        finally
        {
            folder.Delete(recursive: true);
        }

        string CopyOf(string file) => Path.Combine(folder.FullName, Path.GetFileName(file));
    }

    /// <summary>The key file and its other half, which ssh-keygen looks for beside it.</summary>
    private IEnumerable<string> KeyPair()
    {
        string other = Path.GetExtension(keyFile) == ".pub" ? Path.ChangeExtension(keyFile, null) : keyFile + ".pub";
        return new[] { keyFile, other }.Where(file =>
            new FileInfo(file) is { Exists: true, Length: > 0 and <= InputFile.DefaultLimit }
        );
    }

    private static byte[] Normalized(string file) => Encoding.UTF8.GetBytes(TextFile.DecodeTrimmed(InputFile.Read(file)));

    private static string Explain(string said)
    {
        if (said.Contains("incorrect passphrase", StringComparison.Ordinal))
            return "The key has a passphrase, and no SSH agent has the key. Add it with ssh-add, then try again.";
        if (said.Contains("UNPROTECTED PRIVATE KEY", StringComparison.Ordinal))
            return "Other users can read the file. Make it yours alone (chmod 600), and consider the key as known to them.";
        if (said.Contains("No private key found for public key", StringComparison.Ordinal))
            return "It is a public key, and no SSH agent has its private half. Add that with ssh-add, or name its file.";
        if (said.Contains("Couldn't load public key", StringComparison.Ordinal))
            return "It is no SSH key. Make one with: ssh-keygen -t ed25519";
        return "ssh-keygen says: " + said.Trim();
    }

    private ReleaseException Failed(string why) =>
        new(ReleaseErrorKind.SigningFailed, keyFile, $"'{keyFile}' cannot sign {subject}, and nothing was written. {why}");
}
