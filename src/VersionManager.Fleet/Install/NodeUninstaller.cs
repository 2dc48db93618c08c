using System.Diagnostics;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Fleet.Ssh;

namespace VersionManager.Fleet.Install;

/// <summary>Stops the guests of a node and removes the daemon, with or without the data.</summary>
internal sealed class NodeUninstaller(VmNode node)
{
    private const string HasState = "has-state";

    private static readonly Version FirstWithHandovers = new(0, 3, 0);
    private static readonly TimeSpan GuestDeadline = TimeSpan.FromSeconds(30);

    /// <summary>Gets what the operator should know about a removal that succeeded.</summary>
    public Action<string> Warn { get; init; } = _ => { };

    /// <summary>Gets where the state is kept.</summary>
    public Action<string> Inform { get; init; } = _ => { };

    /// <summary>Removes the daemon; does nothing on a node that has nothing to remove.</summary>
    /// <param name="keepState">Whether releases, state and the configuration stay.</param>
    /// <param name="report">Gets the description of each step.</param>
    /// <param name="cancellation">Stops between two steps; a new removal completes the rest.</param>
    /// <exception cref="NodeException">A step failed; the message says which and what to do.</exception>
    public async Task UninstallAsync(bool keepState, Action<string> report, CancellationToken cancellation)
    {
        NodeConnection connection = node.Connection;
        NodeLayout layout = connection.Layout;
        NodeFacts facts = await NodeFacts.ProbeAsync(connection, cancellation).ConfigureAwait(false);
        NodePreflight.RequireSystem(node.Name, facts);
        RemoteScript script = new(connection, facts, NodeErrorKind.UninstallFailed);
        if (facts.UsesPackage)
            await new PackagedPrograms(layout, facts, script).LinkAsync(cancellation).ConfigureAwait(false);
        Dictionary<string, Version> active = [];
        if (facts.DaemonSha256.Length > 0 || facts.UsesPackage)
        {
            report("Stopping the guests");
            active = await StopGuestsAsync(keepState, cancellation).ConfigureAwait(false);
            report("Stopping the daemon");
            await new DaemonService(connection, facts, script).StopAsync(cancellation).ConfigureAwait(false);
            report("Removing rules and links");
            await script
                .RunAsync(
                    "removing rules and links",
                    script.Sudo + ShellText.Join([layout.DaemonPath, "uninstall-network", .. DaemonService.Options(layout)]),
                    cancellation
                )
                .ConfigureAwait(false);
        }
        report("Removing files");
        string[] folders = keepState ? [layout.RunFolder] : [layout.RunFolder, layout.StateFolder, layout.ConfigurationFolder];
        // A folder may be a mount point, which is emptied and stays. Files on mounts inside a folder are not the daemon's, so
        // find does not enter them (-xdev).
        string commands = $"""
            {KeptData.Script(layout.StateFolder, keepState, active)}
            for f in /etc/systemd/system/*.d/vmproxy.blocked; do if [ -e "$f" ]; then printf '%s\n' "$f"; fi; done
            for f in {ShellText.Join(layout.DaemonPath, layout.GatewayPath)}; do rm -f "$f" "$f.new" "$f.previous"; done
            rm -f {ShellText.Quote(layout.LogPath)}
            # The package needs its user and group.
            if [ ! -e {PackagedPrograms.UnitPath} ]; then
                # Kept files need their owner, whose id must not go to another account.
                if {(
                keepState ? "false" : $"getent passwd {WellKnown.GatewayUser}"
            )} >/dev/null; then userdel {WellKnown.GatewayUser} 2>/dev/null || :; fi
                if getent group {WellKnown.ControlGroup} >/dev/null; then groupdel {WellKnown.ControlGroup} 2>/dev/null || :; fi
            fi
            # The configuration goes last, because it tells an interrupted database upgrade that the rest is its own.
            for d in {ShellText.Join(folders)}; do
                [ -d "$d" ] || continue
                find "$d" -xdev -mindepth 1 ! -path "$d/kept" ! -path "$d/kept/*" -delete
                sync -f "$d"
                rmdir "$d" 2>/dev/null || mountpoint -q "$d"
            done
            [ ! -d {ShellText.Quote(layout.StateFolder + "/state")} ] || echo {HasState}
            """;
        string kept = await script.RunAsRootAsync("removing files", commands, cancellation).ConfigureAwait(false);
        string restart = facts.IsTemporary ? "Invoke-DatabaseUpgrade" : "Install-VmNode";
        string? advice = null;
        if (kept.Contains("/vmproxy.blocked", StringComparison.Ordinal))
            advice = keepState
                ? $"{restart} serves it again. To run it without VersionManager, follow that with Export-AppVersion."
                : KeptData.ServeByHand;
        foreach (string line in kept.Split('\n'))
        {
            if (line == HasState)
                Inform(
                    $"{node.Name}: data, releases and secrets stay in {layout.StateFolder}, and the configuration in "
                        + $"{layout.ConfigurationFolder}. {restart} starts the applications again. Uninstall-VmNode -RemoveState "
                        + "deletes both."
                );
            else if (KeptData.Describe(line, active, advice) is { } data)
                Warn($"{node.Name}: {data}");
            else if (line.EndsWith(".d/vmproxy.blocked", StringComparison.Ordinal))
                Warn(
                    $"{node.Name}: an imported service is stopped, and systemd will not start it while {line} exists. "
                        + "Its data is out of date if a later version has had the clients."
                );
        }
        node.Forget();
        if (facts.UsesPackage)
            Warn($"{node.Name}: the Debian package vmproxy is still installed, with its service disabled. apt-get removes it.");
    }

    // Applications are asked to end properly. The clean-up ends those that do not end in time, or cannot be asked.
    // Returns each application's active version, if the daemon can tell.
    private async Task<Dictionary<string, Version>> StopGuestsAsync(bool keepState, CancellationToken cancellation)
    {
        Dictionary<string, Version> active = [];
        try
        {
            if (
                node.HasDaemon(FirstWithHandovers)
                && (await node.InstallClient.GetHandoversAsync(cancellation).ConfigureAwait(false)).FirstOrDefault(handover =>
                    handover.State is HandoverStatus.Running or HandoverStatus.Reverting
                )
                    is { } open
            )
                throw NodeErrorKind.UninstallFailed.At(
                    node.Name,
                    $"{open.Application} is being imported, restarted or exported. Try again when that has finished."
                );
            foreach (AppVersionInfo version in await node.InstallClient.GetVersionsAsync(cancellation).ConfigureAwait(false))
            {
                if (version.IsDefault)
                    active[version.Application] = version.Version;
            }
            IReadOnlyList<GuestInfo> guests = await node.InstallClient.GetGuestsAsync(cancellation).ConfigureAwait(false);
            // The clean-up stops an application that serves as a shutdown does, so that the next daemon starts it again.
            HashSet<string> resumed = [.. guests.Where(guest => keepState && IsActive(guest)).Select(guest => guest.Application)];
            guests = [.. guests.Where(IsRemoved)];
            // An active version ends its replication if no other is left to follow it.
            foreach (IGrouping<bool, GuestInfo> some in guests.GroupBy(IsActive).OrderBy(group => group.Key))
                await Task.WhenAll(some.Select(g => RemoveAsync(g, cancellation))).ConfigureAwait(false);
            Stopwatch waited = Stopwatch.StartNew();
            while (
                waited.Elapsed < GuestDeadline
                && (await node.InstallClient.GetGuestsAsync(cancellation).ConfigureAwait(false)).Any(IsRemoved)
            )
                await Task.Delay(100, cancellation).ConfigureAwait(false);

            bool IsRemoved(GuestInfo guest) => !resumed.Contains(guest.Application);
        }
        catch (NodeException error) when (error.Kind == NodeErrorKind.DaemonNotRunning) { }
        return active;

        bool IsActive(GuestInfo guest) => active.GetValueOrDefault(guest.Application) == guest.Version;
    }

    private async Task RemoveAsync(GuestInfo guest, CancellationToken cancellation)
    {
        try
        {
            await node.InstallClient.RemoveGuestAsync(guest.Application, guest.Version, cancellation).ConfigureAwait(false);
        }
        catch (ProblemException) { }
    }
}
