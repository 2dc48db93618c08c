using System.Globalization;
using VersionManager.Contracts;
using VersionManager.Contracts.Releases;
using VersionManager.Guests.Model;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Writes a release as a systemd service (systemd.service(5), systemd.exec(5)).</summary>
internal static class UnitText
{
    /// <summary>Whether a path needs no quoting in any directive.</summary>
    public static bool IsPlain(string path) =>
        path.All(c => char.IsAsciiLetterOrDigit(c) || "/_.+@-".Contains(c, StringComparison.Ordinal));

    /// <summary>The unit file.</summary>
    /// <param name="release">The release.</param>
    /// <param name="tree">A folder with its files.</param>
    /// <param name="environmentFile">The path of the file with <see cref="Environment"/>.</param>
    /// <param name="binds">The host's folders that the program sees, by plain paths.</param>
    /// <param name="stopTimeout">How long the program may take to exit.</param>
    public static string Service(
        ReleaseManifest release,
        string tree,
        string environmentFile,
        IReadOnlyList<UnitBind> binds,
        TimeSpan stopTimeout
    )
    {
        string[] account = release.UserName().Split(':');
        string?[] lines =
        [
            "[Unit]",
            $"Description={release.Application} {release.Version}",
            "Wants=network-online.target",
            "After=network-online.target",
            $"RequiresMountsFor={string.Join(' ', binds.Select(bind => bind.HostPath))}",
            "",
            "[Service]",
            "Type=exec",
            $"ExecStart={Command(release.Start)}",
            release.Hooks.Stop is { } stop ? $"ExecStop={Command(stop)}" : null,
            // systemd would signal the program as soon as the hook returns.
            release.Hooks.Stop
                is null
                ? null
                : "ExecStop=-/usr/bin/tail --pid=${MAINPID} --sleep-interval=0.05 -f /dev/null",
            release.StopSignal is { } signal ? Invariant($"KillSignal={LinuxSignal.Parse(signal)}") : null,
            "KillMode=mixed",
            Invariant($"TimeoutStopSec={stopTimeout.TotalSeconds:0}"),
            "Restart=always",
            $"SyslogIdentifier={release.Application}",
            $"User={account[0]}",
            account is [_, var group] ? $"Group={group}" : null,
            $"WorkingDirectory={release.WorkingFolder ?? release.Path}",
            $"EnvironmentFile={environmentFile}",
            .. from bind in binds
            where bind.ReadOnly || bind.HostPath != bind.Path
            select $"Bind{(bind.ReadOnly ? "ReadOnly" : "")}Paths={bind.HostPath}:{bind.Path}",
            .. (release.Scratch ?? []).SelectMany(release.FoldersAt).Select(path => $"TemporaryFileSystem={path}:mode=1777"),
            GuestMemory.Parse(release.Memory) is { } bytes ? Invariant($"MemoryMax={bytes}") : null,
            release.Cpus is { } cpus ? Invariant($"CPUQuota={cpus * 100:0.##}%") : null,
            HostService.PortsOf(release).Any(port => ManagedPort.Parse(port).Port < 1024)
                ? "AmbientCapabilities=CAP_NET_BIND_SERVICE"
                : null,
            "LimitNOFILE=65536",
            "NoNewPrivileges=yes",
            "",
            "[Install]",
            "WantedBy=multi-user.target",
            "",
        ];
        return string.Join('\n', lines.OfType<string>());

        // As in a guest, a bare name that is not in the release is looked for in PATH.
        string Command(IReadOnlyList<string> words)
        {
            bool isBare = !words[0].Contains('/', StringComparison.Ordinal) && !File.Exists(Path.Combine(tree, words[0]));
            string program = isBare ? words[0] : Path.Combine(release.Path, words[0]);
            return "/usr/bin/env -- " + string.Join(' ', words.Skip(1).Prepend(program).Select(Argument));
        }
    }

    /// <summary>The environment file. Names must be those of a shell.</summary>
    public static string Environment(IEnumerable<KeyValuePair<string, string>> variables) =>
        string.Concat(
            from variable in variables
            let value = string.Concat(variable.Value.Select(c => c is '"' or '\\' or '`' or '$' ? $"\\{c}" : $"{c}"))
            select $"{variable.Key}=\"{value}\"\n"
        );

    /// <summary>A word of a command line.</summary>
    public static string Argument(string word) => $"\"{string.Concat(word.Select(Escape))}\"";

    private static string Escape(char c) =>
        c switch
        {
            '%' or '$' => $"{c}{c}",
            '"' or '\\' => $"\\{c}",
            < ' ' or '\x7f' => Invariant($"\\x{(int)c:x2}"),
            _ => $"{c}",
        };

    private static string Invariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}

/// <summary>A folder of the host, and the path at which a service sees it.</summary>
internal sealed record UnitBind(string HostPath, string Path, bool ReadOnly);
