using VersionManager.Contracts;
using VersionManager.ProxyService.Releases;

namespace VersionManager.ProxyService.Stopping;

/// <summary>Registers what this room offers.</summary>
internal static class StoppingServices
{
    /// <summary>How versions end, and uploads, which wait for the end of the version that they replace.</summary>
    public static IServiceCollection AddStopping(this IServiceCollection services) =>
        services
            .AddSingleton<FinalMigration>()
            .AddSingleton<VersionDrain>()
            .AddSingleton<VersionRemoval>()
            .AddSingleton<Func<ReleaseKey, StopOperation>>(provider =>
                key => ActivatorUtilities.CreateInstance<StopOperation>(provider, key)
            )
            .AddSingleton<StopRunner>()
            .AddSingleton<VersionRollback>()
            .AddSingleton<IReplacedVersion, ReplacedVersion>()
            .AddSingleton<ReleaseUploads>();
}
