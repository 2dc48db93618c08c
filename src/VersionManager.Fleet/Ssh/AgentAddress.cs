using System.Text.RegularExpressions;

namespace VersionManager.Fleet.Ssh;

/// <summary>Finds the SSH agent's Unix socket, or its named pipe on Windows.</summary>
internal static partial class AgentAddress
{
    /// <summary>The folder that lists the named pipes of Windows.</summary>
    public const string Pipes = @"\\.\pipe\";

    /// <summary>The agent's address; null for no agent.</summary>
    /// <param name="setting">The value of <c>IdentityAgent</c>; null if it is not set.</param>
    /// <param name="expand">Expands the tokens in a path.</param>
    /// <param name="variable">Reads an environment variable.</param>
    /// <param name="isWindows">Whether this machine runs Windows, which does not set <c>SSH_AUTH_SOCK</c>.</param>
    public static string? Of(string? setting, Func<string, string> expand, Func<string, string?> variable, bool isWindows)
    {
        string? address = setting switch
        {
            null or "SSH_AUTH_SOCK" or "$SSH_AUTH_SOCK" => variable("SSH_AUTH_SOCK") is { Length: > 0 } socket ? socket
            : isWindows ? Pipes + "openssh-ssh-agent"
            : null,
            "none" => null,
            ['$', not '{', ..] => variable(setting[1..]),
            _ => expand(setting),
        };
        return string.IsNullOrEmpty(address) ? null
            : isWindows ? PipePrefix().Replace(address, Pipes)
            : address;
    }

    /// <summary>Whether an address on Windows is one of the pipes, with or without their prefix, or a socket file.</summary>
    public static bool Exists(string address, IEnumerable<string> pipes) =>
        address.StartsWith(Pipes, StringComparison.Ordinal)
            ? pipes.Contains(address, StringComparer.OrdinalIgnoreCase)
            : File.Exists(address) || Exists(Pipes + address, pipes);

    // ssh_config has pipes with either kind of slash, and with backslashes escaped or not.
    [GeneratedRegex(@"^[\\/]+[.?][\\/]+pipe[\\/]+", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex PipePrefix();
}
