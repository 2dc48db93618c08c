namespace VersionManager.ProxyService.Upgrades;

/// <summary>Registers what this room offers.</summary>
internal static class UpgradeServices
{
    /// <summary>Upgrades, whose steps run in the order in which they are registered here.</summary>
    public static IServiceCollection AddUpgrades(this IServiceCollection services) =>
        services
            .AddSingleton<UpgradeTable>()
            .AddSingleton<ListenWait>()
            .AddSingleton<HealthWait>()
            .AddSingleton<PeerWait>()
            .AddSingleton<DefaultWait>()
            .AddSingleton<IUpgradeStep, CopyStep>()
            .AddSingleton<IUpgradeStep, SyncStep>()
            .AddSingleton<IUpgradeStep, BootStep>()
            .AddSingleton<IUpgradeStep, InstallStep>()
            .AddSingleton<IUpgradeStep, StartStep>()
            .AddSingleton<IUpgradeStep, RegisterStep>()
            .AddSingleton<IUpgradeStep, MigrateStep>()
            .AddSingleton<FetchTurns>()
            .AddSingleton<UpgradeSources>()
            .AddSingleton<UpgradeUndo>()
            .AddSingleton<UpgradeRunner>()
            .AddSingleton<HoldPolicy>();
}
