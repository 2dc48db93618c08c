using VersionManager.Contracts.Control;
using VersionManager.Fleet.Install;
using VersionManager.Fleet.Ssh;
using VersionManager.Fleet.Stopping;

namespace VersionManager.Fleet.DatabaseUpgrades;

/// <summary>Removes what the daemon keeps of an upgrade's application. It can be repeated.</summary>
internal sealed class ApplicationCleanup(VmNode node, UpgradeGoal goal, FleetWork work)
{
    /// <summary>Stops a version permanently, and deletes its data if the daemon has created it.</summary>
    public Task DiscardAsync(string application, Version version, bool removeState) =>
        StopAsync(application, version, new(DrainSeconds: 0, Obsolete: true, removeState, Force: false));

    public async Task StopAsync(string application, Version version, StopVersionRequest request)
    {
        AppVersionInfo? found = await node.Client.FindVersionAsync(application, version, work.Cancellation).ConfigureAwait(false);
        if (found?.State == AppVersionState.Upgrading)
            await node.Client.CancelUpgradeAsync(application, version, work.Cancellation).ConfigureAwait(false);
        await new VersionStop(application, version, request, goal.RecordSigner, work.Output)
            .RunAsync(node, work.Cancellation)
            .ConfigureAwait(false);
    }

    /// <summary>The application must have no server. This deletes no file, only empty folders.</summary>
    public async Task RunAsync(UpgradeApplication application)
    {
        (NodeClient client, string name, CancellationToken cancellation) = (node.Client, application.Name, work.Cancellation);
        // These releases are left if the import has failed.
        foreach ((Version version, _) in application.Versions.Where(each => each.Value == AppVersionState.Available))
            await DiscardAsync(name, version, removeState: false).ConfigureAwait(false);
        IReadOnlyList<FolderInfo> folders = await client.GetFoldersAsync(cancellation).ConfigureAwait(false);
        foreach (FolderInfo folder in folders.Where(each => each.Application == name && each.IsGranted))
        {
            var grant = new FolderGrant(folder.Kind, folder.HostPath, Version: folder.Version);
            await client.RevokeFolderAsync(name, grant, cancellation).ConfigureAwait(false);
        }
        await RemoveEmptyFoldersAsync(application).ConfigureAwait(false);
        // The plan goes last, because an interrupted run finds the application by it.
        IReadOnlyList<SettingInfo> settings = await client.GetSettingsAsync(cancellation).ConfigureAwait(false);
        foreach (
            SettingInfo setting in settings
                .Where(each => each.Application == name)
                .OrderBy(each => each.Name == HostReader.PlanSetting)
        )
            await client.RemoveSettingAsync(name, setting.Name, noRollback: true, cancellation).ConfigureAwait(false);
    }

    private async Task RemoveEmptyFoldersAsync(UpgradeApplication application)
    {
        NodeFacts facts = await NodeFacts.ProbeSystemAsync(node.Connection, work.Cancellation).ConfigureAwait(false);
        // The service may own the disk, so root follows no link there.
        string commands = $"""
            rmdir -- {ShellText.Quote($"/var/lib/{application.Plan.Recipe}-{application.Name}.sockets")} 2>/dev/null || :
            cd -P {ShellText.Quote(application.Plan.Disk)} 2>/dev/null && disk=$PWD && cd -P vmproxy-state 2>/dev/null || exit 0
            [ "$PWD" = "$disk/vmproxy-state" ] || exit 0
            find {ShellText.Quote($"./{application.Name}")} -xdev -type d -empty -delete 2>/dev/null || :
            rmdir "$PWD" 2>/dev/null || :
            """;
        await new RemoteScript(node.Connection, facts, NodeErrorKind.UninstallFailed)
            .RunAsRootAsync("removing empty folders", commands, work.Cancellation)
            .ConfigureAwait(false);
    }
}
