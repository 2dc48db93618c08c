using System.Globalization;
using System.Text.RegularExpressions;
using VersionManager.Fleet.Ssh;

namespace VersionManager.Fleet.Install;

/// <summary>Finds out whether a daemon binary can take over a node, without changing the node.</summary>
internal sealed partial class DaemonCheck(NodeConnection connection, RemoteScript script)
{
    private const string Purpose = "the daemon was not replaced, because checking the new one";

    private readonly NodeLayout _layout = connection.Layout;

    /// <summary>Has the binary check the configuration, the address and the stored state.</summary>
    /// <param name="binary">The binary's path on the node.</param>
    /// <param name="configuration">The path of the configuration that it will run with.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <exception cref="NodeException">The binary does not run, or cannot take over.</exception>
    public async Task RunAsync(string binary, string configuration, CancellationToken cancellation)
    {
        string run = $"{script.Sudo}timeout 60 {ShellText.Quote(binary)}";
        try
        {
            await script
                .RunAsync(Purpose, $"{run} check {ShellText.Join(DaemonService.Options(_layout, configuration))}", cancellation)
                .ConfigureAwait(false);
        }
        catch (NodeException error) when (error.Kind == NodeErrorKind.InstallFailed)
        {
            RemoteResult help = await connection.RunAsync($"{run} --help", null, cancellation).ConfigureAwait(false);
            string[] commands = [.. HelpCommand().Matches(help.Output).Select(match => match.Groups[1].Value)];
            if (!commands.Contains("serve") || commands.Contains("check"))
                throw;
            // Both releases without 'check' call themselves 0.1.0. Only the later one has 'forget'.
            await CheckForLegacyAsync(isFirstRelease: !commands.Contains("forget"), configuration, cancellation)
                .ConfigureAwait(false);
        }
    }

    private async Task CheckForLegacyAsync(bool isFirstRelease, string configuration, CancellationToken cancellation)
    {
        string folder = ShellText.Quote(_layout.StateFolder);
        // Prints a line for each file: its format number, or 'bom' for a byte order mark, and its path.
        string survey = $$"""
            for f in {{folder}}/state/*.json; do
                [ ! -f "$f" ] || printf '%s\n' "$(grep -o '"format": *[0-9]*' "$f" | head -n 1 | tr -dc 0-9) $f"
            done
            for f in {{ShellText.Quote(configuration)}} {{folder}}/releases/*/*/release.json; do
                [ ! -f "$f" ] || case $(od -An -tx1 -N2 "$f") in *ef*|*ff*|*fe*|*00*) printf 'bom %s\n' "$f" ;; esac
            done
            """;
        string listing = await script.RunAsRootAsync(Purpose, survey, cancellation).ConfigureAwait(false);
        foreach (string line in listing.Split('\n'))
        {
            if (line.Split(' ', 2) is not [var kind, var path])
                continue;
            int newest = Path.GetFileName(path) switch
            {
                "versions.json" => isFirstRelease ? 1 : 2,
                // Ignoring the fleet key would open the node to every host.
                "fleet.json" when isFirstRelease => 0,
                _ => 1,
            };
            if (!int.TryParse(kind, CultureInfo.InvariantCulture, out int format) || format > newest)
                throw NodeErrorKind.InstallFailed.At(
                    connection.Name,
                    $"the downgrade is refused, because that daemon cannot read {path} "
                        + $"({Describe(kind)}). The daemon was not replaced."
                );
        }
    }

    private static string Describe(string kind) =>
        kind switch
        {
            "bom" => "it has a byte order mark, or is not UTF-8",
            "" => "it is damaged",
            _ => "format " + kind,
        };

    [GeneratedRegex("^  ([a-z-]+) ", RegexOptions.Multiline)]
    private static partial Regex HelpCommand();
}
