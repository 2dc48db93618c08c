using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Migrations;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Upgrades;

/// <summary>Step 7: the application's hook copies state from an older version. Messages without a header go to the newer version
/// from then on.</summary>
internal sealed class MigrateStep(
    MigrationRunner migrations,
    MigrationTable table,
    MigrationSources sources,
    PeerWait peers,
    DefaultWait newer,
    VersionTable versions,
    IGateways gateways,
    TimeProvider clock
)
{
    private static readonly TimeSpan GatewayTimeout = TimeSpan.FromSeconds(2);

    public async Task<string?> RunAsync(UpgradeContext context, CancellationToken cancellation)
    {
        string? detail = null;
        bool isDone = await versions.RunWhileAsync(
            view => view.Running.Contains(context.Key),
            async token => detail = await PromoteAsync(context, token),
            cancellation
        );
        // A migration goes on waiting for the guest, which the upgrade's next attempt boots again.
        return isDone ? detail : throw Ended(context.Key);
    }

    private async Task<string?> PromoteAsync(UpgradeContext context, CancellationToken cancellation)
    {
        string? detail = await RunAsync(context.Key, context, cancellation);
        // A script that sees the upgrade succeed expects its next request to reach the new version.
        if (versions.View.TrafficOf(context.Key.Application).FinishesRequests)
            await Deadline.TryWaitAsync(
                token => gateways.WaitUntilUsedAsync(context.Key, token),
                GatewayTimeout,
                clock,
                cancellation
            );
        return detail;
    }

    private async Task<string?> RunAsync(ReleaseKey key, UpgradeContext context, CancellationToken cancellation)
    {
        if (versions.View.NeedsCutover(key))
            return versions.View.Running.Contains(key) ? "clients move by cutover" : throw Ended(key);
        // A version on standby misses writes, so its state is copied only when clients are about to come.
        if (context.Release!.Manifest is { Hooks.Migrate: not null } and not { Strategy: ReleaseStrategy.Single, State.Count: 0 })
            await versions.WaitAsync(view => !view.IsClosed(key), cancellation);
        if (!context.IsRestart && !versions.View.IsConfined(key))
            await peers.WaitAsync(key, context.Release!, cancellation);
        await newer.WaitAsync(key, cancellation);
        ReleaseManifest manifest = context.Release!.Manifest;
        if (manifest.Hooks.Migrate is null)
            return CaughtUp(key, "the release has no migrate hook");
        if (manifest.MigratesOnce())
            return CaughtUp(key, "only Invoke-AppUpgrade runs its migrate hook, once for all nodes");
        MigrationInfo? last = table.Find(key)?.Info;
        bool wasFilled = last is not null || versions.View.TrafficOf(key.Application).Generation > 0;
        if (wasFilled && versions.View.IsInSync(key) && !await sources.LacksWritesAsync(key, cancellation))
            return CaughtUp(key, "its state was migrated before");
        // The node does not try the migration again by itself: its reason told the operator what to do.
        if (last?.State is MigrationState.Failed or MigrationState.Cancelled)
            throw new RefusalException(ProblemCode.MigrationFailed, last.Reason ?? $"The migration to {key} has not succeeded.");
        bool isOver = last?.State == MigrationState.Succeeded;
        Version? from = last is null || isOver ? await sources.FindAsync(key, cancellation) : last.From;
        if (from is null)
            return CaughtUp(key, "there is no older version to migrate from");
        // A migration that an operator has started is waited for like any other.
        if (last is null && manifest.Migration?.Start == MigrationStart.Manual)
            return $"its state is still to be migrated from {from}, with Start-StateMigration; messages without a header go to the older version until then";
        // What an older version took since the last migration is to be copied too.
        await (
            isOver
                ? migrations.RunAfterAsync(key, from, migrations.AfterAll(key), cancellation)
                : migrations.RunAsync(key, from, cancellation)
        );
        return CaughtUp(key, $"migrated from {from}");
    }

    private string CaughtUp(ReleaseKey key, string why) => versions.ReportCaughtUp(key) ? why : throw Ended(key);

    private static RefusalException Ended(ReleaseKey key) =>
        new(
            ProblemCode.GuestFailed,
            $"The guest of {key} exited before it was promoted.",
            "See the application's log on the node."
        );
}
