namespace VersionManager.ProxyService.Handovers;

/// <summary>Writes the drop-in with which an imported unit controls its application's guests instead of a server.</summary>
internal static class StandInText
{
    // The commands run as root, so they get nothing from the unit's files, which the service's account may be able to write.
    // The prefix + exempts them from NoExecPaths, which stops a server that a later drop-in names. That setting skips every
    // path that another one mounts, as ProtectSystem does with /usr.
    private const string Service = """
        [Service]
        Type=oneshot
        RemainAfterExit=yes
        Restart=no
        WatchdogSec=0
        TimeoutSec=infinity
        PIDFile=
        Environment=
        EnvironmentFile=
        WorkingDirectory=/
        RootDirectory=
        RuntimeDirectoryPreserve=yes
        StandardOutput=journal
        StandardError=journal
        ProtectSystem=no
        ReadOnlyPaths=
        ReadWritePaths=
        ExecPaths=
        NoExecPaths=/
        ExecCondition=
        ExecStartPre=
        ExecStart=
        ExecStartPost=
        ExecReload=
        ExecStop=
        ExecStopPost=

        """;

    /// <summary>A unit that starts nothing, and whose stop does nothing.</summary>
    public static string Inert => $"{Service}ExecStart=+/bin/true\n";

    /// <param name="application">The application.</param>
    /// <param name="command">The daemon's program and options, after which each action has its arguments.</param>
    /// <param name="daemonUnit">The daemon's unit; null for none.</param>
    /// <param name="isFirst">Whether it is the server's own unit. Any other shares that one's guest, and cannot be
    /// stopped.</param>
    /// <param name="canReload">Whether the unit had a reload command.</param>
    public static string Of(string application, string[] command, string? daemonUnit, bool isFirst, bool canReload)
    {
        string?[] lines =
        [
            $"# VersionManager runs this service as the application '{application}'. Export-AppVersion hands it back.",
            "[Unit]",
            "ConditionPathExists=",
            "StartLimitIntervalSec=0",
            daemonUnit is null ? null : $"Wants={daemonUnit}\nAfter={daemonUnit}",
            isFirst ? null : "RefuseManualStop=yes",
            Service + Line("ExecStart", "start"),
            // systemd would skip ExecStop if the unit is still starting, as while its server keeps crashing.
            isFirst ? Line("ExecStopPost", "stop") : null,
            canReload ? Line("ExecReload", "reload") : null,
            "",
        ];
        return string.Join('\n', lines.OfType<string>());

        string Line(string directive, string action) =>
            $"{directive}=+/usr/bin/env -- {string.Join(' ', command.Concat([action, application]).Select(UnitText.Argument))}";
    }
}
