using System.Globalization;
using System.Text.RegularExpressions;

namespace VersionManager.Fleet.Ssh;

/// <summary>Makes a host's settings from the lines that apply to it, whether <c>ssh -G</c> or the built-in reader chose
/// them.</summary>
/// <param name="lines">The lines; the first value of a keyword counts.</param>
/// <param name="home">The folder that <c>~</c> and <c>%d</c> stand for.</param>
/// <param name="localTokens">Further tokens for paths.</param>
internal sealed partial class SshSettingsBuilder(
    IEnumerable<SshConfigLine> lines,
    string home,
    params (char, string)[] localTokens
)
{
    private static readonly string[] DefaultIdentities = ["id_ed25519", "id_ecdsa", "id_rsa"];

    private readonly ILookup<string, SshConfigLine> _lines = lines.ToLookup(line => line.Keyword);

    /// <exception cref="FormatException">A value is malformed.</exception>
    public SshHostSettings Build(string alias, string hostName, string user)
    {
        int port = Number("PORT", 1, 65535) ?? 22;
        (char, string)[] tokens =
        [
            ('d', home),
            ('h', hostName),
            ('k', Value("HOSTKEYALIAS") ?? alias),
            ('n', alias),
            ('p', port.ToString(CultureInfo.InvariantCulture)),
            ('r', user),
            ('u', Environment.UserName),
            .. localTokens,
        ];
        string Expand(string path) => ExpandVariables(SshTokens.Expand(ExpandHome(path), tokens));
        string[] Paths(IEnumerable<string> paths) => [.. paths.Where(path => path != "none").Select(Expand)];
        string[] identities = Paths(
            _lines.Contains("IDENTITYFILE") ? Values("IDENTITYFILE") : DefaultIdentities.Select(name => "~/.ssh/" + name)
        );
        return new SshHostSettings
        {
            Alias = alias,
            HostName = hostName,
            User = user,
            Port = port,
            IdentityFiles = [.. identities.Where(file => File.Exists(file) || !IsDefaultIdentity(file))],
            CertificateFiles = Paths(Values("CERTIFICATEFILE")),
            IdentitiesOnly = Value("IDENTITIESONLY")?.ToUpperInvariant() is "YES" or "TRUE",
            IdentityAgent = AgentAddress.Of(
                Value("IDENTITYAGENT"),
                Expand,
                Environment.GetEnvironmentVariable,
                OperatingSystem.IsWindows()
            ),
            KnownHostsFiles = Paths([
                .. First("USERKNOWNHOSTSFILE")?.Arguments ?? ["~/.ssh/known_hosts", "~/.ssh/known_hosts2"],
                .. First("GLOBALKNOWNHOSTSFILE")?.Arguments ?? ["/etc/ssh/ssh_known_hosts"],
            ]),
            HostKeyPolicy = Policy(),
            HostKeyAlias = Value("HOSTKEYALIAS"),
            HasRevocationList = Value("REVOKEDHOSTKEYS") is not (null or "none"),
            ConnectTimeout = TimeSpan.FromSeconds(
                Value("CONNECTTIMEOUT") is "none" or "0" ? 15 : Number("CONNECTTIMEOUT", 1, 86400) ?? 15
            ),
        };
    }

    private SshConfigLine? First(string keyword) => _lines[keyword].FirstOrDefault();

    private string? Value(string keyword) => First(keyword)?.Arguments[0];

    private IEnumerable<string> Values(string keyword) => _lines[keyword].Select(line => line.Arguments[0]);

    // ssh -G lists its default keys whether or not they exist. The agent can still sign for one whose public half does.
    private bool IsDefaultIdentity(string file) =>
        file.StartsWith(ExpandHome("~/.ssh/id_"), StringComparison.Ordinal)
        && DefaultKeyName().IsMatch(Path.GetFileName(file))
        && !File.Exists(file + ".pub");

    private string ExpandHome(string path) =>
        path.StartsWith("~/", StringComparison.Ordinal) ? Path.Combine(home, path[2..]) : path;

    private static string ExpandVariables(string path) =>
        Variable().Replace(path, match => Environment.GetEnvironmentVariable(match.Groups[1].Value) ?? match.Value);

    private HostKeyPolicy Policy() =>
        First("STRICTHOSTKEYCHECKING") is not { } line
            ? HostKeyPolicy.Strict
            : line.Arguments[0].ToUpperInvariant() switch
            {
                "YES" or "ASK" or "TRUE" => HostKeyPolicy.Strict,
                "ACCEPT-NEW" or "NO" or "OFF" or "FALSE" => HostKeyPolicy.AcceptNew,
                _ => throw new FormatException(
                    $"{line.Place}: StrictHostKeyChecking is yes, ask, accept-new, no or off, not '{line.Arguments[0]}'."
                ),
            };

    private int? Number(string keyword, int least, int most)
    {
        if (First(keyword) is not { } line)
            return null;
        return
            int.TryParse(line.Arguments[0], NumberStyles.None, CultureInfo.InvariantCulture, out int number)
            && number >= least
            && number <= most
            ? number
            : throw new FormatException(
                $"{line.Place}: {keyword} is a number from {least} to {most}, not '{line.Arguments[0]}'."
            );
    }

    [GeneratedRegex(@"\$\{([^}]+)\}")]
    private static partial Regex Variable();

    [GeneratedRegex("^id_(rsa|dsa|xmss|ecdsa|ed25519)(_sk)?$")]
    private static partial Regex DefaultKeyName();
}
