using VersionManager.Contracts;
using VersionManager.Contracts.Wire;
using VersionManager.ProxyService.Cutovers.Following;
using VersionManager.ProxyService.Operations;
using VersionManager.ProxyService.Upgrades;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Stopping;

/// <summary>
/// Stops a version (paper, section 4.5): disconnects its clients, runs the final migration, drains its peers and stops its guest.
/// Every step can be repeated. A stop is retried until it succeeds, unless the final migration fails before the version has a
/// tombstone.
/// </summary>
internal sealed class StopOperation(
    ReleaseKey key,
    VersionTable versions,
    UpgradeRunner upgrades,
    FinalMigration finalMigration,
    FollowHook follow,
    VersionDrain drain,
    VersionRemoval removal,
    UpgradeOptions options,
    TimeProvider clock,
    ILogger<StopRunner> log
) : UnsavedOperation
{
    private static readonly TimeSpan UnfollowTimeout = TimeSpan.FromSeconds(20);

    private long _cut;

    /// <inheritdoc/>
    public override string ToString() => $"The stop of {key}";

    /// <inheritdoc/>
    public override Task<IReadOnlyList<OperationStep>> BeginAsync(CancellationToken cancellation)
    {
        IReadOnlyList<OperationStep> steps = !versions.View.StateOf(key).IsBeingStopped
            ? []
            :
            [
                Step("Migrate", MigrateAsync),
                Step("CancelUpgrade", _ => upgrades.TryCancelAsync(key, UpgradeRunner.Stopped)),
                Step("Unfollow", UnfollowAsync),
                Step("Drain", async token => _cut = await drain.RunAsync(key, token)),
                // A newer version to migrate to may have come up while the version drained.
                Step("MigrateAgain", MigrateAsync),
                Step("End", EndAsync),
            ];
        return Task.FromResult(steps);
    }

    /// <inheritdoc/>
    public override Retry? Next(RefusalException? failure)
    {
        // A stop that was refused has left the version as it was, and is given up.
        if (failure is null || versions.View.StateOf(key) is VersionState.Wanted)
            return null;
        StopLog.StopFailed(log, key.ToString(), failure);
        return new Retry(options.Retry.BackOff(Status.Attempt));
    }

    /// <summary>
    /// Runs the final migration, where there is one. Where it fails, a stop that an operator asked for is refused; one that
    /// another node's mark asks for is tried until it succeeds, or an operator stops the version without the migration.
    /// </summary>
    private async Task MigrateAsync(CancellationToken cancellation)
    {
        await versions.WaitAsync(view => !AwaitsCutover(view), cancellation);
        if (Migration() is not { } migrate)
            return;
        await finalMigration.WaitForReadsAsync(key, migrate.Version, cancellation);
        try
        {
            await finalMigration.RunAsync(key, cancellation);
        }
        catch (RefusalException e)
        {
            string reason =
                $"{key} was not stopped: its state could not be migrated to {migrate.Version} once more. {e.Message} "
                + "It keeps running with its data. Fix the cause and stop it again, or use Stop-AppVersion -SkipMigration "
                + "to stop it without copying its last writes.";
            versions.Apply(key, new VersionEvent.EndRefused(reason));
            StopLog.GoesOn(log, key.ToString(), e.Message);
            throw;
        }
        if (versions.View.StateOf(key) is VersionState.Ending { Request: var request })
        {
            // The gateway is drained only once the stop is certain.
            FinalMigrationNeed need = finalMigration.LosesGateway(key, migrate.Version)
                ? FinalMigrationNeed.Required
                : FinalMigrationNeed.Completed;
            versions.Apply(
                key,
                VersionEvent.StopAsked.Of(request, request.Obsolete ? MarkKind.Obsolete : null, need, clock.GetUtcNow())
            );
            StopLog.Stopping(log, key.ToString(), request.DrainSeconds);
        }
        else
            versions.Apply(key, new VersionEvent.Migrated(clock.GetUtcNow() + options.MarkedDrain));
    }

    // An uninstall stops all versions. The last one's data must not keep a replication slot, which would retain its log.
    private async Task UnfollowAsync(CancellationToken cancellation)
    {
        VersionView view = versions.View;
        bool hasOther = view.States.Any(other => other.Key.Application == key.Application && other.Value is VersionState.Wanted);
        if (hasOther || !view.Running.Contains(key) || !view.IsDefault(key))
            return;
        try
        {
            await Deadline.TryWaitAsync(token => follow.UnfollowAsync(key, token), UnfollowTimeout, clock, cancellation);
        }
        catch (RefusalException error)
        {
            StopLog.StopFailed(log, key.ToString(), error);
        }
    }

    /// <summary>Whether a peer retired the version before this node could cut over from it.</summary>
    private bool AwaitsCutover(VersionView view) =>
        view.TrafficOf(key.Application).Protects(key.Version)
        && view.StateOf(key).IsMarked
        && view.Wanted(key.Application) is not null;

    /// <summary>The migration that has to succeed before the version is stopped; null for none.</summary>
    private FinalMigrationTarget? Migration()
    {
        switch (versions.View.StateOf(key))
        {
            case VersionState.Ending ending:
                return ending.Migrate;
            case VersionState.Stopping { Migrated: false, Migrate: { } chosen }:
                return chosen;
            // A version that does not run cannot be asked by the newer one's hook, as on a node that was off when the version
            // ended elsewhere: its state folders stay.
            case VersionState.Stopping { Migrated: false, IsMarked: true }
                when versions.View.Running.Contains(key) && finalMigration.SuccessorOf(key) is { } successor:
                FinalMigrationTarget migrate = finalMigration.To(key with { Version = successor });
                versions.Apply(key, new VersionEvent.MigrationChosen(migrate));
                return migrate;
            default:
                return null;
        }
    }

    private async Task EndAsync(CancellationToken cancellation)
    {
        _cut += await drain.FinishAsync(key, hasFlows: _cut > 0, cancellation);
        await removal.RunAsync(key, cancellation);
        StopLog.Stopped(log, key.ToString(), _cut);
    }
}
