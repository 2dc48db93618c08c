using VersionManager.Fleet.Ssh;

namespace VersionManager.Fleet.Install;

/// <summary>Restarts a daemon with staged files, and restores the previous installation if the new one fails.</summary>
/// <param name="node">The node.</param>
/// <param name="script">Runs commands on it.</param>
/// <param name="service">Stops and starts its daemon.</param>
/// <param name="changes">The files to replace and to delete.</param>
internal sealed class DaemonReplacement(VmNode node, RemoteScript script, DaemonService service, FileChanges changes)
{
    /// <summary>How long a changed daemon must stay up after its first response.</summary>
    private static readonly TimeSpan Probation = TimeSpan.FromSeconds(1);

    private readonly NodeLayout _layout = node.Connection.Layout;
    private readonly DaemonProbe _probe = new(node, service);

    // The run folder is in memory, so the backup also succeeds when the data disk is full.
    private string Backup => _layout.RunFolder + "/previous-state";

    private string Variables =>
        $"state={ShellText.Quote(_layout.StateFolder + "/state")}; backup={ShellText.Quote(Backup)}; "
        + $"set -- {ShellText.Join(changes.Staged)}";

    private string Obsolete => ShellText.Join(changes.Obsolete);

    /// <summary>Starts the daemon on a node where none responds.</summary>
    /// <exception cref="NodeException">The daemon did not start.</exception>
    public async Task StartAsync(CancellationToken cancellation)
    {
        await RunAsync(
                "starting the daemon",
                $"""
                {service.StopCommand}
                for f; do mv -f "$f.new" "$f"; done
                for f in {Obsolete}; do rm -f "$f"; done
                {service.StartCommand}
                """
            )
            .ConfigureAwait(false);
        await _probe.WaitAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Replaces a working daemon. This cannot be cancelled, which could leave the node without a daemon.</summary>
    /// <exception cref="NodeException">The new daemon failed; the message says whether the previous one runs again.</exception>
    public async Task ReplaceAsync(Action<string> report)
    {
        // Links need no space, and keep the modification time by which the daemon recognizes its gateway binary.
        await RunAsync(
                "backing up the installation",
                $"""
                rm -rf "$backup" "$backup.new"
                for f in "$@" {Obsolete}; do
                    rm -f "$f.previous"
                    [ ! -e "$f" ] || ln "$f" "$f.previous" || cp -p "$f" "$f.previous"
                done
                """
            )
            .ConfigureAwait(false);
        try
        {
            await SwitchAsync().ConfigureAwait(false);
            report("Waiting for the daemon");
            await _probe.WaitAsync(CancellationToken.None).ConfigureAwait(false);
            await VerifyAsync().ConfigureAwait(false);
        }
        catch (NodeException error)
        {
            report("Restoring the previous daemon");
            string outcome = await RestoreAsync().ConfigureAwait(false);
            throw new NodeException(NodeErrorKind.InstallFailed, node.Name, $"{error.Message.TrimEnd('.')}. {outcome}");
        }
        await RunAsync("removing the backup", $"""for f in "$@" {Obsolete}; do rm -f "$f.previous"; done; rm -rf "$backup" """)
            .ConfigureAwait(false);
    }

    /// <summary>Removes the staged files of an installation that does not take place.</summary>
    public Task DiscardAsync() => RunAsync("removing the staged files", """for f; do rm -f "$f.new"; done""");

    // One command, so that a lost connection cannot fall between the stop and the start.
    private Task<string> SwitchAsync() =>
        RunAsync(
            "restarting the daemon",
            $$"""
            {{service.StopCommand}}
            mkdir -m 700 "$backup.new"
            for f in "$state"/*; do [ ! -d "$f" ] || mkdir "$backup.new/${f##*/}"; done
            for f in "$state"/*.json "$state"/*.damaged-*; do [ ! -f "$f" ] || cp -p "$f" "$backup.new"; done
            mv "$backup.new" "$backup"
            for f; do mv -f "$f.new" "$f"; done
            for f in {{Obsolete}}; do rm -f "$f"; done
            {{service.StartCommand}}
            """
        );

    private async Task VerifyAsync()
    {
        if (changes.Staged.Contains(_layout.DaemonPath))
            await Task.Delay(Probation).ConfigureAwait(false);
        await RunAsync(
                "verifying the new daemon",
                $$"""
                if {{service.HasExitedCommand}}; then echo 'it exited after its start' >&2; exit 1; fi
                for f in "$state"/*.damaged-*; do
                    [ ! -f "$f" ] || [ -e "$backup/${f##*/}" ] ||
                        { printf 'it cannot read %s\n' "${f%.damaged-*}" >&2; exit 1; }
                done
                """
            )
            .ConfigureAwait(false);
        await node.InstallClient.CheckAsync(CancellationToken.None).ConfigureAwait(false);
    }

    /// <returns>The outcome, for the error message.</returns>
    private async Task<string> RestoreAsync()
    {
        try
        {
            await RunAsync(
                    "restoring the files",
                    $$"""
                    {{service.StopCommand}}
                    for f; do
                        if [ -e "$f.new" ]; then rm -f "$f.new" "$f.previous"
                        elif [ -e "$f.previous" ]; then mv -f "$f.previous" "$f"
                        else rm -f "$f"; fi
                    done
                    for f in {{Obsolete}}; do
                        if [ -e "$f" ]; then rm -f "$f.previous"; elif [ -e "$f.previous" ]; then mv -f "$f.previous" "$f"; fi
                    done
                    if [ -d "$backup" ]; then
                        for f in "$backup"/*; do
                            target=$state/${f##*/}
                            if [ ! -f "$f" ] || cmp -s "$f" "$target"; then continue; fi
                            cp -p "$f" "$target.new"; sync "$target.new"; mv -f "$target.new" "$target"
                        done
                        for f in "$state"/*.json "$state"/*.damaged-*; do [ -e "$backup/${f##*/}" ] || rm -f "$f"; done
                        for f in "$state"/*; do [ ! -d "$f" ] || [ -d "$backup/${f##*/}" ] || rm -rf "$f"; done
                    fi
                    {{service.StartCommand}}
                    rm -rf "$backup" "$backup.new"
                    """
                )
                .ConfigureAwait(false);
            await _probe.WaitAsync(CancellationToken.None).ConfigureAwait(false);
            return "The previous daemon was restored and is running.";
        }
        catch (NodeException error)
        {
            return $"Restoring the previous daemon failed too: {error.Message.TrimEnd('.')}. "
                + $"Files that were not restored are in {Backup}, or beside the originals as NAME.previous.";
        }
    }

    private Task<string> RunAsync(string purpose, string commands) =>
        script.RunAsRootAsync(purpose, $"{Variables}\n{commands}", CancellationToken.None);
}
