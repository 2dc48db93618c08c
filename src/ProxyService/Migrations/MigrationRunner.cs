using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.ProxyService.Operations;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Migrations;

/// <summary>
/// Begins migrations (paper, section 3.4), one for each application at a time. The default version moves when a migration has
/// succeeded, and not before.
/// </summary>
internal sealed class MigrationRunner : IAsyncDisposable
{
    private readonly MigrationTable _table;
    private readonly MigrationSources _sources;
    private readonly VersionTable _versions;
    private readonly ReleaseStore _store;
    private readonly Func<ReleaseKey, MigrationOperation> _createOperation;
    private readonly TimeProvider _clock;
    private readonly ILogger _log;
    private readonly OperationRunner<string, MigrationOperation> _runner;
    private readonly Lock _lock = new();

    /// <summary>A runner that has begun nothing yet.</summary>
    public MigrationRunner(
        MigrationTable table,
        MigrationSources sources,
        VersionTable versions,
        ReleaseStore store,
        Func<ReleaseKey, MigrationOperation> createOperation,
        TimeProvider clock,
        ILogger<MigrationRunner> log
    )
    {
        (_table, _sources, _versions, _store) = (table, sources, versions, store);
        (_createOperation, _clock, _log) = (createOperation, clock, log);
        _runner = new OperationRunner<string, MigrationOperation>(clock, log);
        versions.Changed += CancelUnwanted;
    }

    /// <summary>An operator asks for a migration. Returns once that is on disk: if this daemon ends, the next one goes on with
    /// it.</summary>
    /// <exception cref="RefusalException">The version does not run, has no hook or no older version, or a migration runs
    /// already.</exception>
    public async Task<MigrationInfo> StartAsync(ReleaseKey to, Version? from, CancellationToken cancellation)
    {
        if (!_versions.View.Running.Contains(to))
            throw new RefusalException(
                ProblemCode.VersionNotFound,
                $"{to} does not run on this node.",
                "State is migrated into a running version: upgrade to it first."
            );
        if (_versions.View.NeedsCutover(to) || _versions.View.NeedsCutover(to with { Version = from ?? to.Version }))
            throw new RefusalException(
                ProblemCode.CutoverRequired,
                $"'{to.Application}' uses the cutover strategy, which copies state only while it moves clients.",
                "Use Switch-AppVersion."
            );
        if (_store.Require(to).Manifest.Hooks.Migrate is null)
            throw new RefusalException(
                ProblemCode.HookMissing,
                $"The release of {to} has no migrate hook.",
                "Make a release whose release.json has hooks.migrate."
            );
        if (_store.Require(to).Manifest.MigratesOnce())
            throw new RefusalException(
                ProblemCode.InvalidRequest,
                $"The migrate hook of {to} runs once for all nodes, as a step of Invoke-AppUpgrade.",
                "To run it yourself, use Invoke-VmGuest on one node."
            );
        Version source = from is not null
            ? _sources.Check(to, from)
            : await _sources.FindAsync(to, cancellation)
                ?? throw new RefusalException(
                    ProblemCode.VersionNotFound,
                    $"No older version of '{to.Application}' runs on this node, and the predecessor has left no state here.",
                    "Name the version to migrate from."
                );
        lock (_lock)
        {
            if (_runner.Find(to.Application) is { } run)
            {
                throw new RefusalException(
                    ProblemCode.MigrationInProgress,
                    $"The migration to {run.Operation.Key} is under way.",
                    "Wait for it, or cancel it with Stop-StateMigration (DELETE /v1/migrations)."
                );
            }
            Begin(to, source, _table.Add);
            return _table.Find(to)!.Info;
        }
    }

    /// <summary>Runs the migration that is part of an upgrade, or joins the one that is under way, and returns when it has
    /// succeeded. Where there was a migration to the version before, none is begun: that one's end counts.</summary>
    /// <param name="to">The version that is migrated to.</param>
    /// <param name="from">The version that is migrated from, where a migration is begun.</param>
    /// <param name="cancellation">Ends the waiting, and not the migration.</param>
    /// <exception cref="RefusalException">The migration failed for good, or was cancelled.</exception>
    public async Task RunAsync(ReleaseKey to, Version from, CancellationToken cancellation)
    {
        while (FindOrBegin(to, () => _table.Find(to) is null ? from : null) is { } run)
            await WaitForAsync(run, to, cancellation);
        Check(to);
    }

    /// <summary>The time of day; or one after the beginning of the last migration to a version, where the clock was put back
    /// since then.</summary>
    public DateTimeOffset AfterAll(ReleaseKey to)
    {
        DateTimeOffset now = _clock.GetUtcNow();
        return _table.Find(to) is { Info.Started: var last } && last >= now ? last.AddMilliseconds(1) : now;
    }

    /// <summary>
    /// Runs a migration that begins after <paramref name="after"/>, or joins the one that did, and returns when it has succeeded.
    /// A migration that began earlier is waited for first.
    /// </summary>
    /// <param name="to">The version that is migrated to.</param>
    /// <param name="from">The version that is migrated from.</param>
    /// <param name="after">The time until which every write is to be copied.</param>
    /// <param name="cancellation">Ends the waiting, and not the migration.</param>
    /// <exception cref="RefusalException">The migration failed for good, or was cancelled.</exception>
    public async Task RunAfterAsync(ReleaseKey to, Version from, DateTimeOffset after, CancellationToken cancellation)
    {
        // None is begun where the last one began late enough, and is over.
        while (FindOrBegin(to, () => IsWanted(_table.Find(to)) ? null : from, after) is { } run)
            await WaitForAsync(run, to, cancellation);
        Check(to);

        bool IsWanted(MigrationRecord? last) => last is { IsOpen: false } && last.Info.From == from && last.Info.Started >= after;
    }

    /// <summary>Cancels an application's migration, and returns when nothing of it runs any more.</summary>
    /// <exception cref="RefusalException">None is under way.</exception>
    public async Task CancelAsync(string application, CancellationToken cancellation)
    {
        if (_runner.Find(application) is not { } run)
            throw new RefusalException(
                ProblemCode.NotFound,
                $"No migration of '{application}' is under way.",
                "Get-StateMigration (GET /v1/migrations) lists them."
            );
        run.Cancel($"{Cancelled(run)}. Start it again with Start-StateMigration.");
        await run.Completion.WaitAsync(cancellation);
    }

    /// <summary>Cancels the migration to a version, where there is one, and returns when nothing of it runs any more.</summary>
    public async Task TryCancelAsync(ReleaseKey to, string reason)
    {
        if (_runner.Find(to.Application) is not { } run || run.Operation.Key != to)
            return;
        run.Cancel($"{Cancelled(run)}: {reason}");
        await run.Completion;
    }

    /// <summary>Forgets how the last migration to a version ended, unless the version lacks no writes since: when somebody asks
    /// for the version again, it is migrated as if for the first time.</summary>
    public void Forget(ReleaseKey to)
    {
        if (!_versions.View.IsInSync(to) && _runner.Find(to.Application)?.Operation.Key != to)
            _table.Remove([to]);
    }

    /// <summary>Goes on with the migrations that an earlier daemon did not finish.</summary>
    public void Resume()
    {
        lock (_lock)
        {
            foreach (ReleaseKey key in _table.All.Select(record => record.Key).ToArray())
            {
                // The table is read after the runner: an upgrade may bring its migration to an end in between.
                if (_runner.Find(key.Application) is not null || _table.Find(key) is not { IsOpen: true } open)
                    continue;
                MigrationLog.Resumed(_log, key.ToString(), open.Info.Phase);
                Run(key);
            }
        }
    }

    /// <summary>Pauses all migrations: their hooks go on in the guests, where the next daemon finds them again.</summary>
    public ValueTask DisposeAsync()
    {
        _versions.Changed -= CancelUnwanted;
        return _runner.DisposeAsync();
    }

    /// <summary>The application's migration that is under way, whichever version it goes to. If there is none, the one to the
    /// version, resumed where it is open, or else begun.</summary>
    /// <param name="to">The version that is migrated to.</param>
    /// <param name="from">The version that is migrated from, where a migration is begun; null where none is to be.</param>
    /// <param name="after">A time before that of a migration that is begun, whatever the clock says.</param>
    private OperationRun<MigrationOperation>? FindOrBegin(ReleaseKey to, Func<Version?> from, DateTimeOffset after = default)
    {
        lock (_lock)
        {
            return _runner.Find(to.Application) is { } run ? run
                : _runner.IsPaused ? throw new OperationCanceledException()
                : _table.Find(to) is { IsOpen: true } ? Run(to)
                : from() is { } source ? Begin(to, source, _table.Set, after)
                : null;
        }
    }

    /// <summary>Waits for the end of an application's migration, whichever version it goes to. One to an older version that does
    /// not run gives way to a newer version that does: it could wait for ever.</summary>
    private async Task WaitForAsync(OperationRun<MigrationOperation> run, ReleaseKey to, CancellationToken cancellation)
    {
        ReleaseKey other = run.Operation.Key;
        if (other.Version < to.Version)
        {
            using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            Task superseded = _versions.WaitAsync(view => view.Running.Contains(to) && !view.Running.Contains(other), over.Token);
            await Task.WhenAny(run.Completion, superseded);
            if (superseded.IsCompletedSuccessfully)
                run.Cancel(
                    $"{Cancelled(run)}: {to.Version} runs, and {other.Version} does not. "
                        + $"If {other.Version} is wanted still, start it again with Start-StateMigration once it runs."
                );
            await over.CancelAsync();
        }
        await run.Completion.WaitAsync(cancellation);
    }

    private OperationRun<MigrationOperation> Begin(
        ReleaseKey to,
        Version from,
        Func<MigrationRecord, MigrationRecord> remember,
        DateTimeOffset after = default
    )
    {
        DateTimeOffset now = _clock.GetUtcNow();
        remember(
            new MigrationRecord(
                new MigrationInfo(
                    to.Application,
                    from,
                    to.Version,
                    MigrationState.Running,
                    Progress: null,
                    Message: null,
                    now > after ? now : after,
                    Finished: null,
                    Reason: null,
                    MigrationPhase.Prepare
                )
            )
        );
        MigrationLog.Started(_log, to.ToString(), from.ToString());
        return Run(to);
    }

    private OperationRun<MigrationOperation> Run(ReleaseKey to)
    {
        OperationRun<MigrationOperation> run = _runner.Start(to.Application, _createOperation(to));
        CancelUnwanted(run);
        return run;
    }

    /// <summary>Cancels migrations into versions that are being stopped.</summary>
    private void CancelUnwanted()
    {
        foreach (OperationRun<MigrationOperation> run in _runner.All)
            CancelUnwanted(run);
    }

    private void CancelUnwanted(OperationRun<MigrationOperation> run)
    {
        if (!_versions.View.StateOf(run.Operation.Key).ShallRun)
            run.Cancel($"{Cancelled(run)}: the version is being stopped.");
        else if (_versions.View.NeedsCutover(run.Operation.Key))
            run.Cancel($"{Cancelled(run)}: the application now uses the cutover strategy.");
    }

    private void Check(ReleaseKey to)
    {
        MigrationInfo? info = _table.Find(to)?.Info;
        if (info?.State == MigrationState.Succeeded)
            return;
        // It was paused, and has not ended.
        if (_runner.IsPaused)
            throw new OperationCanceledException();
        throw new RefusalException(ProblemCode.MigrationFailed, info?.Reason ?? $"The migration to {to} did not stop.");
    }

    private static string Cancelled(OperationRun<MigrationOperation> run) =>
        $"The migration to {run.Operation.Key} was cancelled";
}
