using System.Collections.Immutable;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;
using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Versions;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Rollouts;

/// <summary>Describes rollouts for the control API.</summary>
internal sealed class RolloutReport
{
    // A long poll carries the news of a failure, which must not wait for the coordinator.
    private static readonly TimeSpan PollTimeout = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(3);

    private readonly RolloutTable _table;
    private readonly SchemaMigrationTable _migrations;
    private readonly VersionTable _versions;
    private readonly RolloutIntake _intake;
    private readonly IRolloutCoordinator _coordinator;
    private readonly RolloutProgress _progress;
    private readonly AppliedRoutes _routes;
    private readonly SettingGuard _settings;
    private readonly TimeProvider _clock;

    // The sequence at which each application's record last changed.
    private readonly ChangeFeed<ImmutableDictionary<string, long>> _changes;
    private readonly long _first;

    public RolloutReport(
        RolloutTable table,
        SchemaMigrationTable migrations,
        VersionTable versions,
        RolloutIntake intake,
        IRolloutCoordinator coordinator,
        RolloutProgress progress,
        AppliedRoutes routes,
        GatewayProcesses gateways,
        SettingGuard settings,
        TimeProvider clock
    )
    {
        (_table, _versions, _intake, _coordinator) = (table, versions, intake, coordinator);
        (_progress, _routes, _settings, _clock) = (progress, routes, settings, clock);
        _changes = new(ImmutableDictionary<string, long>.Empty, clock);
        _first = _changes.Snapshot.Sequence;
        versions.Changed += () => Publish(null);
        gateways.Changed += () => Publish(null);
        table.Changed += Publish;
        _migrations = migrations;
        migrations.Changed += () => Publish(null);
    }

    public async Task<IReadOnlyList<RolloutStatus>> ListAsync(CancellationToken cancellation) =>
        await Task.WhenAll(_table.All.Select(record => WatchAsync(record.Application, after: 0, TimeSpan.Zero, cancellation)));

    /// <summary>Returns when something has changed since the sequence <paramref name="after"/>, or the wait is over.</summary>
    public async Task<RolloutStatus> WatchAsync(string application, long after, TimeSpan wait, CancellationToken cancellation)
    {
        await _changes.WaitAsync(after, wait, cancellation);
        (RolloutLock? held, string? problem) = await AskCoordinatorAsync(application, isPoll: after > 0, cancellation);

        (ImmutableDictionary<string, long> changed, long sequence) = _changes.Snapshot;
        StoredRollout? stored = _table.FindStored(application);
        VersionView view = _versions.View;
        var status = new RolloutStatus(
            application,
            sequence,
            after >= changed.GetValueOrDefault(application, _first) && after <= sequence ? null : stored?.Envelope,
            MemberStage.Waiting,
            view.TrafficOf(application).Active,
            Failure: null,
            problem,
            held,
            view.States.Where(state => state.Key.Application == application && state.Value.Turn > 0)
                .ToDictionary(state => state.Key.Version.ToString(), state => state.Value.Turn),
            _coordinator.IsShared
        )
        {
            // Read after the record, which keeps earlier rollouts from starting theirs.
            Migrations = _migrations.Of(application) is [_, ..] migrations ? migrations : null,
        };
        if (stored is null)
            return status;

        var key = new ReleaseKey(application, stored.Record.Version);
        string? failure = view.HoldOf(key)?.Failure;
        if (failure is null || stored.Record.IsAborted)
            await _routes.WaitAsync(view, application, cancellation);
        return status with
        {
            Reached = _progress.Reached(view, key),
            Failure = failure,
            Waiting = _progress.WhyWaiting(view, key) ?? problem,
            RestoredSettings = _settings.RestoredBy(stored.Record),
        };
    }

    private async Task<(RolloutLock? Lock, string? Problem)> AskCoordinatorAsync(
        string application,
        bool isPoll,
        CancellationToken cancellation
    )
    {
        using var deadline = new Deadline(isPoll ? PollTimeout : QueryTimeout, _clock, cancellation);
        try
        {
            if (!isPoll)
                await _intake.RefreshAsync(application, deadline.Token);
            return (await _coordinator.FindLockAsync(application, deadline.Token), null);
        }
        catch (RefusalException error)
        {
            return (null, error.Message);
        }
        catch (OperationCanceledException) when (deadline.HasExpired)
        {
            return (null, isPoll ? null : "The coordinator does not respond.");
        }
    }

    private void Publish(RolloutRecord? record)
    {
        lock (_changes)
        {
            (ImmutableDictionary<string, long> changed, long sequence) = _changes.Snapshot;
            _changes.Publish(record is null ? changed : changed.SetItem(record.Application, sequence + 1));
        }
    }
}
