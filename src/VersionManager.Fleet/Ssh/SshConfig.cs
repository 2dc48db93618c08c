using System.IO.Enumeration;

namespace VersionManager.Fleet.Ssh;

/// <summary>Looks up a host's SSH settings in OpenSSH's own configuration, without running ssh.</summary>
public sealed class SshConfig
{
    // Other keywords are no loss where a section is left out, such as Red Hat's ciphers under 'Match final all'.
    private static readonly HashSet<string> Used =
    [
        "HOSTNAME",
        "USER",
        "PORT",
        "PROXYJUMP",
        "PROXYCOMMAND",
        "IDENTITYFILE",
        "CERTIFICATEFILE",
        "IDENTITIESONLY",
        "IDENTITYAGENT",
        "USERKNOWNHOSTSFILE",
        "GLOBALKNOWNHOSTSFILE",
        "STRICTHOSTKEYCHECKING",
        "HOSTKEYALIAS",
        "CONNECTTIMEOUT",
    ];
    private readonly SshConfigFile[] _files;
    private readonly string _home;

    private SshConfig(string home, string? path, params SshConfigFile[] files)
    {
        _home = home;
        Proxies = new SshProxies(files, path);
        _files = files;
    }

    internal SshProxies Proxies { get; }

    /// <summary>Whether a <c>Match</c> line expands the user name, which <c>exec</c> passes to a shell.</summary>
    internal bool PassesUserToCommand => _files.Any(file => file.MatchExpandsUser);

    /// <summary>Reads a configuration.</summary>
    /// <param name="path">A file to read instead of the user's <c>~/.ssh/config</c> and the system's.</param>
    /// <exception cref="FormatException">A line is malformed; the message says which and why.</exception>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public static SshConfig Load(string? path = null)
    {
        string home = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
        return path is not null
            ? new SshConfig(home, path, SshConfigFile.Load(path, home))
            : new SshConfig(
                home,
                path: null,
                SshConfigFile.Load(Path.Combine(home, ".ssh", "config"), home),
                SshConfigFile.Load("/etc/ssh/ssh_config", home)
            );
    }

    /// <summary>The hosts in the configuration and its known_hosts files; hashed names are unreadable.</summary>
    /// <exception cref="FormatException">A value is malformed.</exception>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public IReadOnlyList<string> HostNames() =>
        [
            .. _files
                .SelectMany(f => f.HostNames)
                .Concat(KnownHosts.Load(Resolve("localhost").KnownHostsFiles).HostNames)
                .Distinct(StringComparer.OrdinalIgnoreCase),
        ];

    /// <summary>The settings for <paramref name="host"/>.</summary>
    /// <param name="host">A host, or a name that the configuration has for it.</param>
    /// <param name="user">The user that logs in; null for the configuration's.</param>
    /// <exception cref="FormatException">A value is malformed.</exception>
    public SshHostSettings Resolve(string host, string? user = null)
    {
        SshNames.CheckHost(host);
        SshHostLines lines = new(_files, host, user);
        IReadOnlyList<string> proxy = Proxies.Of(host, lines.Applying);
        if (user is not null)
            SshNames.CheckUser(user, proxy);
        return new SshSettingsBuilder(lines.Applying, _home).Build(host, lines.HostName, lines.User) with
        {
            Proxy = proxy,
            UndecidedSections =
            [
                .. lines.Undecided.Where(l => Used.Contains(l.Line.Keyword)).Select(l => l.Section.Head.Place).Distinct(),
            ],
        };
    }

    /// <summary>Whether ssh would silently miss settings for a host: in a converted file, or in a <c>Host</c> section that
    /// matches only if letter case is ignored.</summary>
    internal bool IsMisreadBySsh(string host) =>
        _files.Any(file => file.HasConvertedText)
        || _files
            .SelectMany(file => file.Lines)
            .Select(line => line.Section)
            .Distinct()
            .Any(section =>
                section.Head.Keyword == "HOST"
                && SshHostPattern.MatchesList(section.Head.Arguments, host)
                && !section.Head.Arguments.Any(pattern =>
                    FileSystemName.MatchesSimpleExpression(pattern, host, ignoreCase: false)
                )
            );
}
