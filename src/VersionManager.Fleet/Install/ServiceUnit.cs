using System.Globalization;

namespace VersionManager.Fleet.Install;

/// <summary>The systemd units of the daemon and of its guests.</summary>
internal static class ServiceUnit
{
    /// <summary>The first version of systemd whose pause between restarts can grow.</summary>
    private const int GrowingPauses = 254;

    // systemd never resets the pause by itself, so that a daemon which fails once a month waits for the longest one, too.
    private const string GrowingPause = """
        RestartSteps=5
        RestartMaxDelaySec=10

        """;

    /// <summary>What neither the daemon nor a guest ever does, such as to load kernel modules, reboot, or set the
    /// clock.</summary>
    private const string NeverNeeded =
        "CAP_AUDIT_CONTROL CAP_AUDIT_READ CAP_BLOCK_SUSPEND CAP_IPC_OWNER CAP_LEASE CAP_LINUX_IMMUTABLE CAP_MAC_ADMIN "
        + "CAP_MAC_OVERRIDE CAP_SYSLOG CAP_SYS_BOOT CAP_SYS_MODULE CAP_SYS_PACCT CAP_SYS_RAWIO CAP_SYS_TIME CAP_SYS_TTY_CONFIG "
        + "CAP_WAKE_ALARM";

    /// <summary>The unit's text.</summary>
    /// <param name="serve">The daemon's path and arguments, unquoted.</param>
    /// <param name="guestsUnit">The name of the unit that has <see cref="GuestsText"/>.</param>
    /// <param name="systemd">The version of systemd on the node.</param>
    /// <remarks>
    /// StartLimitIntervalSec=0: systemd never gives up, whatever keeps the daemon from its start, such as a host that gets its
    /// address late. KillMode=process: guests outlive the daemon. Delegate: the daemon makes control groups for them. Guests
    /// inherit what limits the daemon: so there are no filters of system calls, and no file systems of its own.
    /// </remarks>
    public static string Text(IReadOnlyList<string> serve, string guestsUnit, int systemd) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"""
            [Unit]
            Description=VersionManager node daemon
            Wants=network-online.target {guestsUnit}
            After=network-online.target {guestsUnit}
            PartOf={guestsUnit}
            StartLimitIntervalSec=0

            [Service]
            ExecStart={CommandLine(serve)}
            SyslogIdentifier=vmproxy
            Restart=always
            RestartSec=1
            {(systemd >= GrowingPauses ? GrowingPause : "")}KillMode=process
            Delegate=yes
            LimitNOFILE=1048576
            OOMScoreAdjust=-500
            NoNewPrivileges=yes
            CapabilityBoundingSet=~{NeverNeeded}

            [Install]
            WantedBy=multi-user.target

            """
        );

    /// <summary>The text of the unit that stops the guests, which are in no unit's control group.</summary>
    /// <param name="stop">The daemon's path and the arguments that stop the guests, unquoted.</param>
    /// <remarks>
    /// The daemon's unit starts this one, and stopping the daemon leaves it active. systemd stops it after the daemon, and before
    /// the network and the file systems. The timeout is longer than any release's.
    /// </remarks>
    public static string GuestsText(IReadOnlyList<string> stop) =>
        $"""
            [Unit]
            Description=VersionManager guests
            Wants=network-online.target
            After=network-online.target remote-fs.target

            [Service]
            Type=oneshot
            RemainAfterExit=yes
            ExecStop={CommandLine(stop)}
            SyslogIdentifier=vmproxy
            TimeoutStopSec=65min

            """;

    // In a program's path, systemd rejects quotes and backslashes, and does not unescape "$$". Arguments may contain them all.
    private static string CommandLine(IReadOnlyList<string> words)
    {
        string[] launcher = words[0].AsSpan().ContainsAny("\"'\\$") ? ["/bin/sh", "-c", "exec \"$@\"", "sh"] : [];
        return string.Join(' ', launcher.Concat(words).Select(Quote));
    }

    // See "Command lines" in systemd.service(5).
    private static string Quote(string word) =>
        word.All(character => char.IsAsciiLetterOrDigit(character) || character is '/' or '.' or '-' or '_')
            ? word
            : '"' + string.Concat(word.Select(Escape)) + '"';

    private static string Escape(char character) =>
        character switch
        {
            '"' or '\\' => $"\\{character}",
            '$' or '%' => new string(character, 2),
            _ => character.ToString(),
        };
}
