using VersionManager.Contracts.Control;

namespace VersionManager.ProxyService.Upgrades;

/// <summary>The steps of an upgrade. They run in the order of <see cref="UpgradeStep"/>.</summary>
internal sealed class UpgradeSteps(CopyStep copy, SyncStep sync, GuestSteps guest, RegisterStep register, MigrateStep migrate)
{
    /// <returns>What the step did, in a few words; null if there is nothing to say.</returns>
    /// <exception cref="RefusalException">The step failed; the message says why.</exception>
    public Task<string?> RunAsync(UpgradeStep step, UpgradeContext context, CancellationToken cancellation) =>
        step switch
        {
            UpgradeStep.Copy => copy.RunAsync(context, cancellation),
            UpgradeStep.Sync => sync.RunAsync(context, cancellation),
            UpgradeStep.Boot => guest.BootAsync(context, cancellation),
            UpgradeStep.Install => guest.InstallAsync(context, cancellation),
            UpgradeStep.Start => guest.StartAsync(context, cancellation),
            UpgradeStep.Register => register.RunAsync(context, cancellation),
            UpgradeStep.Migrate => migrate.RunAsync(context, cancellation),
            _ => throw new ArgumentOutOfRangeException(nameof(step)),
        };
}
