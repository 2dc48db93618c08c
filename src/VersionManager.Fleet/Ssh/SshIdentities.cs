using System.Security.Cryptography;
using System.Text;
using Renci.SshNet;
using Renci.SshNet.Common;
using Renci.SshNet.Security;
using VersionManager.Contracts;

namespace VersionManager.Fleet.Ssh;

/// <summary>The keys to offer to a host. Each is offered once, by one algorithm, since the server ends the connection after a few
/// attempts (MaxAuthTries in sshd_config).</summary>
internal sealed class SshIdentities : IPrivateKeySource
{
    // sshd has it since OpenSSH 7.2.
    private const string RsaAlgorithm = "rsa-sha2-512";

    private SshIdentities(IReadOnlyCollection<HostAlgorithm> keys) => HostKeyAlgorithms = keys;

    /// <inheritdoc/>
    public IReadOnlyCollection<HostAlgorithm> HostKeyAlgorithms { get; }

    /// <summary>Finds the keys: first the configured certificates, then the files, whose keys may be in the agent instead, then
    /// the certificates beside them, then the agent's others.</summary>
    /// <param name="settings">The host's settings.</param>
    /// <param name="passphrase">The passphrase of encrypted files; null for none.</param>
    /// <param name="filesAreRequired">Whether the user named the files, so that an unusable one is an error.</param>
    /// <param name="notes">Gets a note on each key that cannot be used, also while logging in.</param>
    /// <exception cref="NodeException">A required file cannot be used.</exception>
    public static SshIdentities Find(SshHostSettings settings, string? passphrase, bool filesAreRequired, List<string> notes)
    {
        Lazy<IReadOnlyList<HostAlgorithm>> agent = new(() => AgentKey.List(settings.IdentityAgent, notes));
        List<HostAlgorithm> keys = [];
        ILookup<bool, string> isCertificate = settings.IdentityFiles.ToLookup(file =>
            UserCertificate.Parse(Read(file)) is not null
        );
        foreach (string file in isCertificate[false])
        {
            try
            {
                using MemoryStream content = new(Encoding.UTF8.GetBytes(KeyText(file)));
                IReadOnlyCollection<HostAlgorithm> algorithms = new PrivateKeyFile(content, passphrase).HostKeyAlgorithms;
                keys.Add(algorithms.FirstOrDefault(a => a.Name == RsaAlgorithm) ?? algorithms.First());
            }
            catch (Exception error)
                when (error
                        is SshException
                            or IOException
                            or UnauthorizedAccessException
                            or InvalidOperationException
                            or NotSupportedException
                            or ArgumentException
                )
            {
                string reason = Explain(file, error);
                if (KeyOf(file, agent.Value) is HostAlgorithm key)
                    keys.Add(key);
                else if (filesAreRequired)
                    throw NodeErrorKind.KeyFileInvalid.At(settings.Alias, reason, error);
                else
                    notes.Add(reason);
            }
        }
        IEnumerable<string> beside = settings.IdentityFiles.Select(file => file + "-cert.pub").Where(File.Exists);
        keys = [.. Certified([.. settings.CertificateFiles, .. isCertificate[true]]), .. keys, .. Certified(beside)];
        if (!settings.IdentitiesOnly)
            keys.AddRange(agent.Value);
        return new SshIdentities([.. keys.DistinctBy(key => Convert.ToBase64String(key.Data))]);

        HostAlgorithm[] Certified(IEnumerable<string> files) =>
            [.. files.Select(file => LoadCertificate(file, keys, agent, notes)).OfType<HostAlgorithm>()];
    }

    private static HostAlgorithm? LoadCertificate(
        string file,
        List<HostAlgorithm> keys,
        Lazy<IReadOnlyList<HostAlgorithm>> agent,
        List<string> notes
    )
    {
        UserCertificate? certificate = UserCertificate.Parse(Read(file));
        HostAlgorithm? key = certificate?.SignedBy(keys) ?? certificate?.SignedBy(agent.Value);
        // An expired certificate is still offered: the server's clock decides.
        string? problem =
            certificate is null ? "is missing, unreadable or not an OpenSSH certificate"
            : key is null ? "has no private key in the key files or the agent"
            : certificate.CheckPeriod();
        if (problem is not null)
            notes.Add($"the certificate {file} {problem}");
        return key;
    }

    /// <summary>The agent's key whose public half is in a file or beside it, where ssh looks for it too.</summary>
    private static HostAlgorithm? KeyOf(string file, IReadOnlyList<HostAlgorithm> agent)
    {
        string[] texts = [Read(file), Read(file + ".pub")];
        return agent.FirstOrDefault(key => texts.Any(text => HasPublicHalf(text, key.Data)));
    }

    private static bool HasPublicHalf(string text, byte[] key) =>
        text.Contains(Convert.ToBase64String(key), StringComparison.Ordinal)
        // OpenSSH encrypts only the private half.
        || (
            PemEncoding.TryFind(text, out PemFields pem)
            && Convert.FromBase64String(text[pem.Base64Data]).AsSpan().IndexOf(key) >= 0
        );

    private static string KeyText(string file)
    {
        byte[] content = InputFile.Read(file);
        string text = TextFile.Decode(content);
        // The checksum of a PuTTY key covers its comment, including trailing spaces.
        return text.StartsWith("PuTTY-", StringComparison.Ordinal) ? text : TextFile.DecodeTrimmed(content);
    }

    private static string Read(string file)
    {
        try
        {
            return KeyText(file);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return "";
        }
    }

    private static string Explain(string file, Exception error) =>
        error switch
        {
            FileNotFoundException or DirectoryNotFoundException =>
                $"the private key file {file} does not exist. Give another with -KeyFilePath, or make one with ssh-keygen.",
            FileLimitException => $"the private key file {error.Message}",
            UnauthorizedAccessException => $"the private key file {file} may not be read. Check its owner and mode.",
            SshPassPhraseNullOrEmptyException => $"the private key file {file} is encrypted. "
                + "Give its passphrase with -KeyPassphrase, or add the key to ssh-agent.",
            _ => $"the private key file {file} cannot be used ({error.Message}). "
                + "Check that it is a private key, and its passphrase, or add the key to ssh-agent.",
        };
}
