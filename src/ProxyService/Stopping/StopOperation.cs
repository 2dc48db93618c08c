using VersionManager.Contracts;
using VersionManager.Contracts.Wire;
using VersionManager.ProxyService.Operations;
using VersionManager.ProxyService.Upgrades;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Stopping;

/// <summary>
/// Stops a version (paper, section 4.5): disconnects its clients, runs the final migration, drains its peers and stops its guest.
/// Every step can be repeated. A stop is retried until it succeeds, unless the final migration fails before the version has a
/// tombstone.
/// </summary>
/// <param name="key">The version.</param>
/// <param name="parts">What stops work with.</param>
internal sealed class StopOperation(ReleaseKey key, StopParts parts) : UnsavedOperation
{
    private static readonly TimeSpan GatewayPatience = TimeSpan.FromSeconds(5);

    private long _cut;

    /// <inheritdoc/>
    public override string ToString() => $"The stop of {key}";

    /// <inheritdoc/>
    public override Task<IReadOnlyList<OperationStep>> BeginAsync(CancellationToken cancellation)
    {
        IReadOnlyList<OperationStep> steps = !parts.IsToBeStopped(key)
            ? []
            :
            [
                Step("Migrate", MigrateAsync),
                Step("CancelUpgrade", _ => parts.Upgrades.TryCancelAsync(key, UpgradeRunner.Stopped)),
                Step("Drain", async token => _cut = await parts.Drain.RunAsync(key, token)),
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
        if (failure is null || parts.Versions.View.StateOf(key) is VersionState.Wanted)
            return null;
        StopLog.StopFailed(parts.Log, key.ToString(), failure);
        return new Retry(parts.Options.Retry.BackOff(Status.Attempt));
    }

    /// <summary>
    /// Runs the final migration, where there is one. Where it fails, a stop that an operator asked for is refused; one that
    /// another node's mark asks for is tried until it succeeds, or an operator stops the version without the migration.
    /// </summary>
    private async Task MigrateAsync(CancellationToken cancellation)
    {
        await parts.Versions.WaitAsync(view => !AwaitsCutover(view), cancellation);
        if (Migration() is not { } migrate)
            return;
        await WaitForReadsAsync(migrate.Version, cancellation);
        try
        {
            await parts.FinalMigration.RunAsync(key, cancellation);
        }
        catch (RefusalException e)
        {
            string reason =
                $"{key} was not stopped: its state could not be migrated to {migrate.Version} once more. {e.Message} "
                + "It keeps running with its data. Fix the cause and stop it again, or use Stop-AppVersion -SkipMigration "
                + "to stop it without copying its last writes.";
            parts.Versions.Apply(key, new VersionEvent.EndRefused(reason));
            StopLog.GoesOn(parts.Log, key.ToString(), e.Message);
            throw;
        }
        if (parts.Versions.View.StateOf(key) is VersionState.Ending { Request: var request })
        {
            // The gateway is drained only once the stop is certain.
            FinalMigrationNeed need = parts.FinalMigration.LosesGateway(key, migrate.Version)
                ? FinalMigrationNeed.Required
                : FinalMigrationNeed.Completed;
            parts.SetStopping(key, request, request.Obsolete ? MarkKind.Obsolete : null, need);
        }
        else
            parts.Versions.Apply(key, new VersionEvent.Migrated(parts.Clock.GetUtcNow() + parts.Options.MarkedDrain));
    }

    /// <summary>Whether a peer retired the version before this node could cut over from it.</summary>
    private bool AwaitsCutover(VersionView view) =>
        view.TrafficOf(key.Application).Protects(key.Version)
        && view.StateOf(key).IsMarked
        && view.Wanted(key.Application) is not null;

    /// <summary>Waits until gateways read from the successor on every node: through one that still reads from this version,
    /// clients would miss what only the successor gets from now on. A node that is off is not waited for long.</summary>
    private async Task WaitForReadsAsync(Version successor, CancellationToken cancellation)
    {
        if (parts.Store.Find(key)?.Manifest.Gateway is null)
            return;
        using var late = new CancellationTokenSource(parts.Options.ReadPatience, parts.Clock);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
        await UntilReadAsync(both.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();

        async Task UntilReadAsync(CancellationToken token)
        {
            await parts.Versions.WaitAsync(view => view.TrafficOf(key.Application).ReadWatermark >= successor, token);
            await parts.Reads.WaitAsync(key with { Version = successor }, token);
        }
    }

    /// <summary>The migration that has to succeed before the version is stopped; null for none.</summary>
    private FinalMigrationTarget? Migration()
    {
        switch (parts.Versions.View.StateOf(key))
        {
            case VersionState.Ending ending:
                return ending.Migrate;
            case VersionState.Stopping { Migrated: false, Migrate: { } chosen }:
                return chosen;
            // A version that does not run cannot be asked by the newer one's hook, as on a node that was off when the version
            // ended elsewhere: its state folders stay.
            case VersionState.Stopping { Migrated: false, IsMarked: true }
                when parts.Versions.View.Running.Contains(key) && parts.FinalMigration.SuccessorOf(key) is { } successor:
                FinalMigrationTarget migrate = parts.FinalMigration.To(key with { Version = successor });
                parts.Versions.Apply(key, new VersionEvent.MigrationChosen(migrate));
                return migrate;
            default:
                return null;
        }
    }

    private async Task EndAsync(CancellationToken cancellation)
    {
        await parts.Shadows.RemoveAsync(key, cancellation);
        await parts.Guests.StopAsync(key, parts.Options.StopTimeout(parts.Store.Find(key)), cancellation);
        VersionState state = parts.Versions.View.StateOf(key);
        if (state.LosesState)
        {
            await parts.Guests.RemoveStateAsync(key, cancellation);
            // What was migrated is gone too.
            parts.Migrations.Remove([key]);
        }
        parts.Ports.ReleaseAll(key);
        // The release goes also where the version was published anew elsewhere meanwhile: it comes from there again, as it is
        // now.
        if (state is { IsMarked: true } or VersionState.Stopping { Then: StopOutcome.Replaced })
        {
            parts.Store.Remove(key);
            await ForgetAsync(cancellation);
        }
        // Last, so that after a crash every step before is run again.
        parts.Versions.SetStopped(key);
        await parts.Routes.FlushAsync(cancellation);
        StopLog.Stopped(parts.Log, key.ToString(), _cut);
    }

    /// <summary>Tells the gateway that the version is gone for good. A gateway that does not answer is not waited for.</summary>
    private async Task ForgetAsync(CancellationToken cancellation)
    {
        await parts.Requests.CollectAsync(key.Application, cancellation);
        using var late = new CancellationTokenSource(GatewayPatience, parts.Clock);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
        try
        {
            await parts.Gateways.ForgetAsync(key, both.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            StopLog.GatewayNotTold(parts.Log, key.ToString());
        }
    }
}
