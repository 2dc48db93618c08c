using System.Net.Sockets;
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
    private SshIdentities(IReadOnlyCollection<HostAlgorithm> keys) => HostKeyAlgorithms = keys;

    /// <inheritdoc/>
    public IReadOnlyCollection<HostAlgorithm> HostKeyAlgorithms { get; }

    /// <summary>Finds the keys: first those of the files, which may be in the agent instead, then the agent's others.</summary>
    /// <param name="settings">The host's settings.</param>
    /// <param name="passphrase">The passphrase of encrypted files; null for none.</param>
    /// <param name="filesAreRequired">Whether the user named the files, so that an unusable one is an error.</param>
    /// <param name="notes">Gets a note on each key that cannot be used, also while logging in.</param>
    /// <exception cref="NodeException">A required file cannot be used.</exception>
    public static SshIdentities Find(SshHostSettings settings, string? passphrase, bool filesAreRequired, List<string> notes)
    {
        Lazy<IReadOnlyList<HostAlgorithm>> agent = new(() => AgentKeys(settings.IdentityAgent, notes));
        List<HostAlgorithm> keys = [];
        foreach (string file in settings.IdentityFiles)
        {
            try
            {
                using MemoryStream content = new(Encoding.UTF8.GetBytes(KeyText(file)));
                IReadOnlyCollection<HostAlgorithm> algorithms = new PrivateKeyFile(content, passphrase).HostKeyAlgorithms;
                keys.Add(algorithms.FirstOrDefault(a => a.Name == SshAgent.RsaAlgorithm) ?? algorithms.First());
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
                    throw new NodeException(NodeErrorKind.KeyFileInvalid, settings.Alias, $"{settings.Alias}: {reason}", error);
                else
                    notes.Add(reason);
            }
        }
        if (!settings.IdentitiesOnly)
            keys.AddRange(agent.Value);
        return new SshIdentities([.. keys.DistinctBy(key => Convert.ToBase64String(key.Data))]);
    }

    private static IReadOnlyList<HostAlgorithm> AgentKeys(string? socket, List<string> notes)
    {
        try
        {
            return socket is null ? [] : SshAgent.Keys(socket, notes);
        }
        catch (Exception error) when (error is IOException or SocketException or NotSupportedException)
        {
            notes.Add($"the agent at {socket} did not answer ({error.Message})");
            return [];
        }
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
        byte[] content = File.ReadAllBytes(file);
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
            UnauthorizedAccessException => $"the private key file {file} may not be read. Check its owner and mode.",
            SshPassPhraseNullOrEmptyException => $"the private key file {file} is encrypted. "
                + "Give its passphrase with -KeyPassphrase, or add the key to ssh-agent.",
            _ => $"the private key file {file} cannot be used ({error.Message}). "
                + "Check that it is a private key, and its passphrase, or add the key to ssh-agent.",
        };
}
