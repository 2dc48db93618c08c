using System.Net.Sockets;
using System.Text;
using Renci.SshNet.Common;
using Renci.SshNet.Security;
using SshNet.Agent;

namespace VersionManager.Fleet.Ssh;

/// <summary>A key or certificate in an SSH agent. If the agent refuses to sign, the login continues with the next key.</summary>
internal sealed class AgentKey(HostAlgorithm key, string comment, List<string> notes) : HostAlgorithm(key.Name)
{
    // The agent may wait for its user to confirm, or to touch a security key. This is sshd's default LoginGraceTime.
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    /// <inheritdoc/>
    public override byte[] Data => key.Data;

    /// <summary>Lists the agent's keys, each with its strongest algorithm.</summary>
    /// <param name="socket">The agent's socket or named pipe; null for no agent.</param>
    /// <param name="notes">Gets a note if the agent does not respond, and on each signature that it refuses.</param>
    public static IReadOnlyList<HostAlgorithm> List(string? socket, List<string> notes)
    {
        try
        {
            // Windows disables its agent by default, and connecting to a missing pipe would wait for the whole timeout.
            if (
                socket is not null
                && OperatingSystem.IsWindows()
                && !AgentAddress.Exists(socket, Directory.EnumerateFiles(AgentAddress.Pipes))
            )
                throw new IOException("it is not running");
            SshAgentPrivateKey[] keys = socket is null ? [] : new SshAgent(socket, Timeout).RequestIdentities();
            return [.. keys.Select(key => new AgentKey(key.HostKeyAlgorithms.First(), key.Comment, notes))];
        }
        catch (Exception error) when (IsAgentFailure(error))
        {
            notes.Add($"the agent at {socket} did not respond ({error.Message})");
            return [];
        }
    }

    /// <inheritdoc/>
    public override byte[] Sign(byte[] data)
    {
        try
        {
            return key.Sign(data);
        }
        catch (Exception error) when (IsAgentFailure(error))
        {
            notes.Add($"the agent did not sign with its key '{comment}' ({error.Message})");
            // An exception would end the login. The server rejects an empty signature, and the next key is tried.
            using SshDataStream signature = new(0);
            signature.Write(Name, Encoding.ASCII);
            signature.WriteBinary([]);
            return signature.ToArray();
        }
    }

    /// <inheritdoc/>
    public override bool VerifySignature(byte[] data, byte[] signature) => key.VerifySignature(data, signature);

    private static bool IsAgentFailure(Exception error) =>
        error
            is SshAgentException
                or SshException
                or IOException
                or UnauthorizedAccessException
                or SocketException
                or TimeoutException
                or NotSupportedException
                or ArgumentException;
}
