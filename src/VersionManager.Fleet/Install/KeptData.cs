using VersionManager.Fleet.Ssh;

namespace VersionManager.Fleet.Install;

/// <summary>The data that outlasts a node's removal: the operator's folders, the data that has taken their place, and
/// shared folders.</summary>
internal static class KeptData
{
    /// <summary>How to serve an imported server's data once the daemon's state is gone.</summary>
    public const string ServeByHand =
        "To serve it, move it to its original directory, and run that version's server on it, or on its subfolder 'data' if it "
        + "has one. To use the imported unit, delete its file vmproxy.blocked and any configuration lines with 'VersionManager'. "
        + "Settings that were changed since the import must be set again.";

    /// <summary>Fails if the kept state has an imported unit that was unblocked by hand: its guest would be a second server on
    /// the same data.</summary>
    public static async Task RequireUnusedAsync(RemoteScript script, NodeLayout layout, CancellationToken cancellation)
    {
        string commands = $$"""
            for f in /etc/systemd/system/*.d/zz-vmproxy.conf; do
                [ -e "$f" ] && [ ! -e "${f%/*}/vmproxy.blocked" ] || continue
                u=${f%.d/*}; u=${u##*/}
                ! grep -qsF "\"$u\"" {{ShellText.Quote(layout.StateFolder + "/state/handovers.json")}} || echo "$u"
            done
            """;
        string found = await script.RunAsRootAsync("looking for kept state", commands, cancellation).ConfigureAwait(false);
        if (found.Split('\n')[0] is [_, ..] unit)
            throw script.Fault(
                $"the kept state would start a second server beside {unit}, which was unblocked by hand. Either stop the "
                    + $"unit and create /etc/systemd/system/{unit}.d/vmproxy.blocked, or delete that state with "
                    + "Uninstall-VmNode -RemoveState"
            );
    }

    /// <summary>The names of an application's settings and secrets that the next daemon will find.</summary>
    public static async Task<string[]> ReadSettingNamesAsync(
        NodeConnection connection,
        string application,
        CancellationToken cancellation
    )
    {
        NodeFacts facts = await NodeFacts.ProbeAsync(connection, cancellation).ConfigureAwait(false);
        RemoteResult result = await new RemoteScript(connection, facts, NodeErrorKind.InstallFailed)
            .TryRunAsRootAsync(SettingNamesScript(connection.Layout.StateFolder, application), cancellation)
            .ConfigureAwait(false);
        return result.ExitStatus == 0 ? result.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries) : [];
    }

    /// <summary>Prints those names, and no value. The later lists of the file have former values.</summary>
    public static string SettingNamesScript(string stateFolder, string application) =>
        $$"""
            sed -n '/^  "settings": \[$/,/^  ]/p' {{ShellText.Quote(stateFolder + "/state/settings.json")}} |
                grep -A1 -F {{ShellText.Quote($"\"application\": \"{application}\",")}} |
                sed -n 's/^ *"name": "\(.*\)",$/\1/p'
            """;

    /// <summary>Shell commands that move such data out of the daemon's folder, and print a line for each kept folder.</summary>
    /// <param name="stateFolder">The daemon's folder.</param>
    /// <param name="keepsAll">Whether that folder stays.</param>
    /// <param name="active">The active versions. If an application's is unknown, any version may have the current data.</param>
    public static string Script(string stateFolder, bool keepsAll, IReadOnlyDictionary<string, Version> active) =>
        $$"""
            s={{ShellText.Quote(stateFolder)}} active={{ShellText.Quote(
                string.Concat(active.Select(app => $" {app.Key}/{app.Value} "))
            )}}
            if mountpoint -q "$s"; then kept=$s/kept; else kept=$s-kept; fi
            for f in "$s"/guests/*/*/state/*; do
                case $(readlink -m "$f") in "$(readlink -m "$s")"/shared/*) continue ;; esac
                if [ {{(keepsAll ? "-d" : "-L")}} "$f" ]; then printf '%s\t%s\n' "$f" "$(readlink -m "$f")"; continue; fi
                v=${f#"$s"/guests/}; v=${v%/state/*}
                [ -d "$f" ] || continue
                find "$s/guests/${v%/*}" -mindepth 3 -maxdepth 3 -path '*/state/*' -lname '/*' \
                    ! -lname "$(readlink -m "$s")/shared/*" ! -lname '*/vmproxy-state/*/shared/*' | grep -q . ||
                    sed -n '/"origins"/,$p' "$s/state/handovers.json" 2>/dev/null |
                    grep -qF "\"application\": \"${v%/*}\"" || continue
                case $active in *" $v "*) ;; *" ${v%/*}/"*) continue ;; esac
                install -d -m 700 "$kept"
                k=$(mktemp -d "$kept/${v%/*}-${v#*/}.XXXX")
                mv -T "$f" "$k"
                printf '%s\t%s\n' "$f" "$k"
            done
            for f in "$s"/shared/*; do
                [ -d "$f" ] || continue
                k=$f
                if {{(keepsAll ? "false" : "true")}}; then
                    install -d -m 700 "$kept"
                    k=$(mktemp -d "$kept/${f##*/}-shared.XXXX")
                    mv -T "$f" "$k"
                fi
                printf 'shared\t%s\t%s\n' "${f##*/}" "$k"
            done
            """;

    /// <summary>The warning for a line of that script; null for any other line.</summary>
    /// <param name="line">The line.</param>
    /// <param name="active">The active versions.</param>
    /// <param name="advice">How to serve the current data; null unless an imported unit stays blocked.</param>
    public static string? Describe(string line, IReadOnlyDictionary<string, Version> active, string? advice)
    {
        if (line.Split('\t') is ["shared", var owner, var folder])
            return $"the shared files of {owner} are kept in {folder}.";
        if (line.Split('\t') is not [var link, var path] || link.Split('/') is not [.., var application, var version, _, _])
            return null;
        string kept = $"the data of {application} {version} is kept in {path}.";
        if (!active.TryGetValue(application, out Version? current))
            return kept;
        if ($"{current}" != version)
            return $"{kept} It may be stale, because {current} was active.";
        return advice is null ? kept : $"{kept} It is the current data. {advice}";
    }
}
