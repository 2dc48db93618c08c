using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.ProxyService.Migrations;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Upgrades;
using VersionManager.ProxyService.Versions;
using VersionManager.ProxyService.Versions.Marks;

namespace VersionManager.ProxyService.Stopping;

/// <summary>
/// Copies a version's last writes to its successor. The copy starts after the version's clients were disconnected, so that the
/// version acknowledges no write that the copy could miss.
/// </summary>
internal sealed class FinalMigration(
    VersionTable versions,
    MigrationRunner runner,
    ReleaseStore store,
    VersionDrain drain,
    FleetReads reads,
    UpgradeOptions options,
    TimeProvider clock
)
{
    /// <summary>The version that the state goes to: the next newer one that runs here and has a migrate hook; or else the next
    /// that shall run; null for none.</summary>
    public Version? SuccessorOf(ReleaseKey key) =>
        versions
            .View.States.Where(other =>
                other.Key.Application == key.Application
                && other.Key.Version > key.Version
                && other.Value.ShallRun
                && !versions.View.NeedsCutover(key)
                && !versions.View.NeedsCutover(other.Key)
                && !SharesData(other.Key)
                && store.Find(other.Key)?.Manifest is { Hooks.Migrate: not null } manifest
                && !manifest.MigratesOnce()
            )
            .Select(other => other.Key)
            .OrderByDescending(versions.View.Running.Contains)
            .ThenBy(other => other.Version)
            .Select(other => other.Version)
            .FirstOrDefault();

    /// <summary>A migration to a version, which must begin after now.</summary>
    public FinalMigrationTarget To(ReleaseKey to) => new(to.Version, runner.AfterAll(to));

    /// <summary>Whether the gateway writes to a version but not to its successor. Otherwise it needs no fence, because it
    /// acknowledges only writes that the successor has committed.</summary>
    public bool LosesGateway(ReleaseKey key, Version successor) =>
        store.Find(key)?.Manifest.Gateway is not null
        && (
            !versions.View.TrafficOf(key.Application).ReplicatesWrites
            || store.Find(key with { Version = successor })?.Manifest.Gateway is null
        );

    /// <summary>Waits until gateways read from the successor on every node: through one that still reads from this version,
    /// clients would miss what only the successor gets from now on. A node that is off is not waited for long.</summary>
    public async Task WaitForReadsAsync(ReleaseKey key, Version successor, CancellationToken cancellation)
    {
        if (store.Find(key)?.Manifest.Gateway is not null)
            await Deadline.TryWaitAsync(UntilReadAsync, options.ReadTimeout, clock, cancellation);

        async Task UntilReadAsync(CancellationToken token)
        {
            await versions.WaitAsync(view => view.TrafficOf(key.Application).ReadWatermark >= successor, token);
            await reads.WaitAsync(key with { Version = successor }, token);
        }
    }

    /// <summary>Fences the version and runs its pending migration, or joins the one that an earlier daemon started. Returns when
    /// it has succeeded, or when an operator skips it.</summary>
    /// <param name="key">The version that is to be stopped.</param>
    /// <param name="cancellation">Cancels the wait, but not the migration.</param>
    /// <exception cref="RefusalException">The migration failed or was cancelled, or the successor is being stopped.</exception>
    public async Task RunAsync(ReleaseKey key, CancellationToken cancellation)
    {
        while (versions.View.StateOf(key).PendingMigration is { } target)
        {
            ReleaseKey successor = key with { Version = target.Version };
            if (target.Fenced)
            {
                await MigrateAsync(key, target, cancellation);
                // If the successor crashed meanwhile, clients came back and the fence is gone.
                if (versions.View.StateOf(key).PendingMigration == target)
                    return;
            }
            else if (!CanFence(key, successor))
            {
                // A successful migration promotes the successor, which gives clients a version to reconnect to.
                await MigrateAsync(key, To(successor), cancellation);
            }
            else if (await TryFenceAsync(key, successor, cancellation))
            {
                versions.Apply(key, new VersionEvent.MigrationChosen(To(successor) with { Fenced = true }));
            }
        }
    }

    // Its migrate hook has changed a shared database, and there is nothing to copy.
    private bool SharesData(ReleaseKey key) =>
        versions.View.IsInSync(key) && store.Find(key)?.Manifest is { Strategy: ReleaseStrategy.Single, State.Count: 0 };

    private bool CanFence(ReleaseKey key, ReleaseKey successor) =>
        !versions.View.IsDefault(key) && versions.View.Serves(successor);

    private async Task<bool> TryFenceAsync(ReleaseKey key, ReleaseKey successor, CancellationToken cancellation)
    {
        long start = clock.GetTimestamp();
        TimeSpan timeout = options.MarkedDrain;
        var end = new DrainEnd(clock);
        await drain.WaitForClientsAsync(key, () => IsWanted() && HasTimeLeft(), cancellation);
        if (!IsWanted())
            return false;
        if (versions.View.StateOf(key) is VersionState.Stopping && LosesGateway(key, successor.Version))
        {
            start = clock.GetTimestamp();
            await drain.DrainGatewayAsync(key, HasTimeLeft, cancellation);
        }
        return await drain.TryFenceAsync(key, cancellation);

        bool IsWanted() => versions.View.StateOf(key).PendingMigration is not null && CanFence(key, successor);

        // A second request can change the timeout. A peer's tombstone does not shorten it.
        bool HasTimeLeft()
        {
            VersionState state = versions.View.StateOf(key);
            if (state is VersionState.Ending ending)
                timeout = TimeSpan.FromSeconds(ending.Request.DrainSeconds);
            return clock.GetElapsedTime(start) < timeout || end.Left(state) > TimeSpan.Zero;
        }
    }

    private async Task MigrateAsync(ReleaseKey key, FinalMigrationTarget wanted, CancellationToken cancellation)
    {
        ReleaseKey to = key with { Version = wanted.Version };
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task skipped = versions.WaitAsync(
            view => view.StateOf(key) is not (VersionState.Ending or VersionState.Stopping { Migrated: false }),
            over.Token
        );
        Task gone = versions.WaitAsync(view => !view.StateOf(to).ShallRun || view.IsClosed(to), over.Token);
        Task migrated = runner.RunAfterAsync(to, key.Version, wanted.After, over.Token);
        Task first = await Task.WhenAny(skipped, gone, migrated);
        await over.CancelAsync();
        await Task.WhenAll(skipped, gone, migrated).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
        if (first == gone)
            throw new RefusalException(
                ProblemCode.MigrationFailed,
                $"{to} is being stopped itself, or has failed in its rollout."
            );
    }
}
