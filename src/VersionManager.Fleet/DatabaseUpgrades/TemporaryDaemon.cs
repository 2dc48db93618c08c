using VersionManager.Fleet.Install;
using VersionManager.Fleet.Ssh;

namespace VersionManager.Fleet.DatabaseUpgrades;

/// <summary>The daemon that an upgrade installs on a host without one.</summary>
/// <remarks>It opens no port. Its fleet key is thrown away, so it also trusts no node to which the server connects.</remarks>
internal sealed class TemporaryDaemon(VmNode node, FleetWork work)
{
    private NodeLayout Layout => node.Connection.Layout;

    private DaemonSource Programs => new ModulePrograms(null, null, work.Output.WriteVerbose).Load(isRequired: true);

    /// <summary>Returns the packages that an installation would add.</summary>
    /// <exception cref="NodeException">The host cannot have the daemon.</exception>
    public async Task<IReadOnlyList<string>> CheckAsync(NodeFacts facts)
    {
        NodePreflight.RequirePlatform(node.Name, facts, Programs);
        IReadOnlyList<NodeTool> missing = NodePreflight.MissingTools(facts);
        if (missing.Count == 0 || facts.PackageManager is null)
            NodePreflight.RequireTools(node.Name, facts);
        // The removal at the end would delete them.
        string paths = ShellText.Join(Layout.ConfigurationPath, $"{Layout.StateFolder}/state");
        string found = await RunAsync(facts, "looking for files", $"ls -d -- {paths} 2>/dev/null || :").ConfigureAwait(false);
        if (found.Contains(Layout.ConfigurationPath) || found.Contains(Layout.StateFolder))
            throw NodeErrorKind.DatabaseUpgradeRefused.At(
                node.Name,
                "it has the configuration or state of a daemon that is not installed. Run Install-VmNode or Uninstall-VmNode."
            );
        return missing.Count == 0 ? [] : facts.PackageManager!.PackagesOf(missing);
    }

    /// <summary>Also completes an installation that was interrupted.</summary>
    public async Task InstallAsync()
    {
        NodeFacts facts = await NodeFacts.ProbeSystemAsync(node.Connection, work.Cancellation).ConfigureAwait(false);
        // First, and durably: a daemon without this file would be open, and would count as the operator's.
        string commands = $$"""
            f={{ShellText.Quote(Layout.ConfigurationPath)}}; umask 022; mkdir -p "${f%/*}"
            [ -e "$f" ] || { echo '{ "temporary": true }' >"$f.new"; sync "$f.new"; mv "$f.new" "$f"; sync -f "$f"; }
            grep -q '"temporary": true' "$f" || { echo 'another daemon is being installed' >&2; exit 1; }
            """;
        await RunAsync(facts, "writing the configuration", commands).ConfigureAwait(false);
        var setup = new NodeSetup(Programs, Signers: null, FleetKeys.Generate()) { IsTemporary = true };
        await new NodeInstaller(node, setup, installDependencies: true, new RestartTurns()) { Warn = work.Output.WriteWarning }
            .InstallAsync(force: false, Report, work.Cancellation)
            .ConfigureAwait(false);
    }

    public async Task RemoveAsync(NodeFacts facts)
    {
        if (!facts.IsTemporary)
            return;
        // A power cut can leave the folder of a check.
        await RunAsync(facts, "removing files", $"rm -rf -- {ShellText.Quote(RecipeSurvey.FolderPrefix(Layout))}*")
            .ConfigureAwait(false);
        // The uninstaller's warnings name the old data, as the upgrade's result does.
        await new NodeUninstaller(node) { Warn = work.Output.WriteVerbose }
            .UninstallAsync(keepState: false, Report, work.Cancellation)
            .ConfigureAwait(false);
    }

    private void Report(string status) => work.Output.Progress(node.Name, status);

    private Task<string> RunAsync(NodeFacts facts, string purpose, string commands) =>
        new RemoteScript(node.Connection, facts, NodeErrorKind.InstallFailed).RunAsRootAsync(
            purpose,
            commands,
            work.Cancellation
        );
}
