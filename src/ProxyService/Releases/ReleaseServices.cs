using VersionManager.Kernel.Tools;
using VersionManager.ProxyService.State;

namespace VersionManager.ProxyService.Releases;

/// <summary>Registers the room's services.</summary>
internal static class ReleaseServices
{
    /// <summary>Adds the releases on disk, and their transfer from and to other nodes.</summary>
    /// <param name="services">The daemon's services.</param>
    /// <param name="runFolder">The daemon's folder for sockets.</param>
    /// <param name="allowedSigners">The file of the publishers that the node trusts.</param>
    /// <param name="signatures">By how many of them a release must be signed, at least 1.</param>
    /// <param name="syncShell">The command that connects rsync to the daemon's socket given as its argument: the daemon's own
    /// program and one word.</param>
    public static IServiceCollection AddReleases(
        this IServiceCollection services,
        string runFolder,
        string allowedSigners,
        int signatures,
        IReadOnlyList<string> syncShell
    )
    {
        services.AddSingleton<ReleaseStore>();
        services.AddSingleton(provider => new TrustedPublishers(
            allowedSigners,
            signatures,
            SyncFiles.Folder(runFolder),
            provider.GetRequiredService<ToolRunner>(),
            provider.GetRequiredService<TimeProvider>()
        ));
        services.AddSingleton<ReleaseAdmission>();
        services.AddSingleton<PeerReleases>();
        services.AddSingleton<ReleaseSources>();
        services.AddSingleton<SourceRotation>();
        services.AddSingleton<SyncNotice>();
        services.AddSingleton<SyncSlots>();
        services.AddSingleton<ReleaseSync>();
        services.AddSingleton<SourceConnector>();
        services.AddSingleton<IReleaseFetcher>(provider => new RsyncFetcher(
            new ConfinedRsyncOptions(
                provider.GetRequiredService<ToolRunner>(),
                [.. syncShell.SkipLast(1)],
                SyncFiles.Folder(runFolder),
                provider.GetRequiredService<DataFolder>().HiddenWith(runFolder)
            ),
            syncShell,
            provider.GetRequiredService<SourceConnector>(),
            provider.GetRequiredService<TimeProvider>()
        ));
        return services.AddSingleton(provider => ActivatorUtilities.CreateInstance<SyncServer>(provider, runFolder));
    }
}
