using VersionManager.Fleet.Ssh;

namespace VersionManager.Fleet.Install;

/// <summary>Starts and stops the daemon on a node: under systemd where systemd runs the node, by itself elsewhere.</summary>
internal sealed class DaemonService(NodeConnection connection, NodeFacts facts, RemoteScript script)
{
    private readonly NodeLayout _layout = connection.Layout;

    /// <summary>The supervisor that restarts the daemon when it ends.</summary>
    public string Supervisor => facts.HasSystemd ? "systemd" : "none";

    private string UnitName => ShellText.Quote(Path.GetFileNameWithoutExtension(_layout.UnitPath));

    private string UnitFile => ShellText.Quote(_layout.UnitPath);

    private string GuestsUnit => Path.GetFileName(_layout.GuestsUnitPath);

    private string PidFile => ShellText.Quote(_layout.RunFolder + "/vmproxy.pid");

    private string LogFile => ShellText.Quote(_layout.LogPath);

    private string[] Serve => [_layout.DaemonPath, "serve", .. Options(_layout)];

    /// <summary>The daemon's options, unquoted, which say where its files are.</summary>
    public static string[] Options(NodeLayout layout, string? configuration = null) =>
        [
            "--run-folder",
            layout.RunFolder,
            "--state-folder",
            layout.StateFolder,
            "--config",
            configuration ?? layout.ConfigurationPath,
        ];

    /// <summary>The root shell command that starts a stopped daemon.</summary>
    /// <remarks>Without systemd it gets its own session and none of the SSH channel's streams, to outlive the channel.</remarks>
    public string StartCommand =>
        facts.HasSystemd
            // The link that enables the service may lead to a unit that the package's has replaced, or the reverse.
            ? $"systemctl daemon-reload; systemctl {(facts.UsesPackage ? "reenable" : "enable")} --quiet {UnitName}; "
                + $"systemctl reset-failed {UnitName} 2>/dev/null || true; systemctl start {UnitName}"
            : $"mkdir -p {ShellText.Quote(_layout.RunFolder)}; "
                + $"setsid nohup {ShellText.Join(Serve)} </dev/null >>{LogFile} 2>&1 & echo $! >{PidFile}";

    /// <summary>The root shell command that stops the daemon, if it runs, and waits for it to exit.</summary>
    public string StopCommand =>
        facts.UsesPackage ? $"systemctl stop {UnitName}"
        : facts.HasSystemd ? $"[ ! -e {UnitFile} ] || systemctl stop {UnitName}"
        : StopProcessCommand();

    /// <summary>The root shell command that succeeds if the daemon has exited since <see cref="StartCommand"/>.</summary>
    public string HasExitedCommand =>
        facts.HasSystemd
            ? $"! systemctl is-active --quiet {UnitName} || [ \"$(systemctl show -p NRestarts --value {UnitName})\" -gt 0 ]"
            : $"! grep -qs . \"/proc/$(cat {PidFile})/cmdline\"";

    /// <summary>Writes the systemd units beside their targets, and returns those.</summary>
    public async Task<string[]> StageUnitsAsync(CancellationToken cancellation)
    {
        const string Step = "writing the service's unit";
        string daemon = ServiceUnit.Text(Serve, GuestsUnit, facts.SystemdVersion),
            guests = ServiceUnit.GuestsText([_layout.DaemonPath, "stop-guests", .. Options(_layout)]);
        await script.StageAsync(Step, _layout.UnitPath, daemon, cancellation).ConfigureAwait(false);
        await script.StageAsync(Step, _layout.GuestsUnitPath, guests, cancellation).ConfigureAwait(false);
        return [_layout.UnitPath, _layout.GuestsUnitPath];
    }

    /// <summary>Whether the daemon ends each time it is started, so that there is no use in waiting for it.</summary>
    public async Task<bool> KeepsEndingAsync(CancellationToken cancellation)
    {
        const int usual = 4;
        RemoteResult result = await connection
            .RunAsync(
                facts.HasSystemd
                    ? $"[ \"$(systemctl show -p NRestarts --value {UnitName})\" -gt {usual} ]"
                    : $"! {facts.Sudo}kill -0 \"$({facts.Sudo}cat {PidFile})\"",
                null,
                cancellation
            )
            .ConfigureAwait(false);
        return result.ExitStatus == 0;
    }

    /// <summary>Stops the daemon permanently. With systemd, that stops the remaining guests too.</summary>
    public async Task StopAsync(CancellationToken cancellation)
    {
        if (facts.HasSystemd)
        {
            string unit = facts.UsesPackage ? PackagedPrograms.UnitPath : UnitFile,
                guests = ShellText.Quote(GuestsUnit);
            await script
                .RunAsync(
                    "stopping the service",
                    $"[ ! -e {unit} ] || {{ {script.Sudo}systemctl disable --quiet --now {UnitName}; "
                        // An earlier installation has no such unit, and an earlier daemon fails in it.
                        + $"for verb in stop reset-failed; do {script.Sudo}systemctl $verb {guests} 2>/dev/null || true; done; "
                        + $"{script.Sudo}rm -f {UnitFile} {ShellText.Quote(_layout.GuestsUnitPath)}; "
                        + $"{script.Sudo}systemctl daemon-reload; }}",
                    cancellation
                )
                .ConfigureAwait(false);
        }
        await script.RunAsync("stopping the daemon", script.Sudo + StopProcessCommand(), cancellation).ConfigureAwait(false);
    }

    /// <summary>The last lines of the daemon's log.</summary>
    public async Task<string> LogTailAsync(CancellationToken cancellation)
    {
        RemoteResult result = await connection
            .RunAsync(
                facts.HasSystemd ? $"{facts.Sudo}journalctl -q -n 5 -o cat -u {UnitName}" : $"{facts.Sudo}tail -n 5 {LogFile}",
                null,
                cancellation
            )
            .ConfigureAwait(false);
        return result.Output.Trim();
    }

    // Only a process that still is the daemon is ended, since its process id may have been reused.
    private string StopProcessCommand()
    {
        string inner =
            $"p=$(cat {PidFile} 2>/dev/null) || exit 0; "
            + $"is() {{ [ \"$(tr '\\0' '\\n' 2>/dev/null </proc/$p/cmdline | head -n 1)\" "
            + $"= {ShellText.Quote(_layout.DaemonPath)} ]; }}; "
            + "is || { rm -f "
            + PidFile
            + "; exit 0; }; kill $p; "
            + "n=0; while is && [ $n -lt 100 ]; do sleep 0.1; n=$((n+1)); done; is && kill -9 $p; "
            + "n=0; while is && [ $n -lt 50 ]; do sleep 0.1; n=$((n+1)); done; rm -f "
            + PidFile;
        return $"sh -c {ShellText.Quote(inner)}";
    }
}
