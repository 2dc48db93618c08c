using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Operations;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Migrations;

/// <summary>
/// The copying of state from one version to another, by the release's hooks. It resumes at the phase that an earlier daemon had
/// reached if the guest is still the same one, for the hook may still run in it.
/// </summary>
internal sealed class MigrationOperation(
    ReleaseKey to,
    MigrationTable table,
    VersionTable versions,
    ReleaseStore store,
    IGuestHost guests,
    HookRunner runner,
    IRoutePublisher routes,
    IGateways gateways,
    MigrationOptions options,
    TimeProvider clock,
    ILogger<MigrationRunner> log
) : RecordedOperation<MigrationRecord>(to, table)
{
    private readonly MigrationTable _table = table;
    private DateTimeOffset? _guest;
    private bool _beganWithoutSource;

    private ReleaseKey Source => Key with { Version = Record.Info.From };

    /// <inheritdoc/>
    public override TimeSpan AttemptDeadline => options.DeadlineOf(store.Find(Key)?.Manifest);

    /// <inheritdoc/>
    public override string ToString() => $"The migration to {Key}";

    /// <inheritdoc/>
    public override async Task<IReadOnlyList<OperationStep>> BeginAsync(CancellationToken cancellation)
    {
        // After a failure it begins anew: the hook finds what it has copied before.
        UpdateRecord(record => record.Info.State == MigrationState.Waiting ? record.Restarted() : record);
        if (versions.View.NeedsCutover(Source))
            throw new RefusalException(ProblemCode.CutoverRequired, $"Only a cutover may copy the state of {Record.Info.From}.");
        ReleaseHooks hooks = store.Require(Key).Manifest.Hooks;
        if (!versions.View.Running.Contains(Key))
            _table.Report(Key, null, $"waiting until {Key.Version} runs");
        await versions.WaitAsync(view => view.Running.Contains(Key), cancellation);
        if (versions.View.IsStarting(Source))
            _table.Report(Key, null, $"waiting until {Source.Version} runs");
        // A source that fails to start is not waited for: the hook may need only its files.
        await versions.WaitAsync(view => view.Running.Contains(Key) && !view.IsStarting(Source), cancellation);
        _beganWithoutSource = versions.View.IsDown(Source);
        // A guest may have ended although its version's state does not say so yet.
        _guest = guests.All.Of(Key) is { State: GuestState.Running } running
            ? running.Started
            : throw new RefusalException(
                ProblemCode.GuestFailed,
                $"The guest of {Key} is gone.",
                "See the application's log on the node."
            );
        bool behind = (await gateways.BehindAsync(Key.Application, cancellation)).Contains(Record.Info.From);
        // In another guest than it began in it starts over: the version missed writes while it had no guest.
        MigrationPhase from = IsUnderWayIn(_guest) ? Record.Info.Phase : MigrationPhase.Prepare;
        PhaseStep[] phases =
        [
            // From its end on the newer version gets every write; the writes before are in the older one when the hook begins.
            Step(MigrationPhase.Prepare, token => gateways.WaitUntilUsedAsync(Key, token)),
            Step(MigrationPhase.Migrate, token => RunHookAsync("migrate", token)),
            .. hooks.Verify is not null ? new[] { Step(MigrationPhase.Verify, token => RunHookAsync("verify", token)) } : [],
        ];
        List<OperationStep> steps = [.. phases.Where(step => step.Phase >= from)];
        // A source that is behind cannot make up for the writes that the newer version missed.
        if (!behind)
            steps.Add(new("CatchUp", Timeout.InfiniteTimeSpan, token => Silently(gateways.CaughtUpAsync(Key, token))));
        return steps;
    }

    /// <inheritdoc/>
    public override void Remember(OperationStep step, StepStatus status)
    {
        if (step is not PhaseStep { Phase: var phase })
            return;
        if (status.State == OperationState.Succeeded)
        {
            UpdateRecord(record => record.Left(clock.GetUtcNow()));
        }
        else if (status.State == OperationState.Running && !(IsUnderWayIn(_guest) && Record.Info.Phase == phase))
        {
            MigrationLog.Phase(log, Key.ToString(), phase);
            UpdateRecord(record => record.Entered(phase, _guest, clock.GetUtcNow()));
        }
    }

    /// <inheritdoc/>
    public override Task UndoAsync(OperationStep? step, StepEnd end) => end == StepEnd.Late ? EndHookAsync() : Task.CompletedTask;

    /// <inheritdoc/>
    public override RefusalException Late(OperationStep? step) =>
        new(
            ProblemCode.DeadlineExceeded,
            $"The migration to {Key} took longer than {AttemptDeadline.TotalSeconds:0} s (phase {Record.Info.Phase}).",
            "Give it more with migration.timeoutSeconds in release.json, or migrationTimeoutSeconds on the node."
        );

    /// <inheritdoc/>
    public override RefusalException Unexpected(Exception error)
    {
        MigrationLog.Crashed(log, Key.ToString(), error);
        return new RefusalException(
            ProblemCode.InternalError,
            $"The migration to {Key} could not be run: {error.Message}",
            "See the daemon's log.",
            error
        );
    }

    /// <inheritdoc/>
    public override Retry? Next(RefusalException? failure)
    {
        _table.CountAttempt(Key.Application, succeeded: failure is null);
        int attempt = Status.Attempt;
        if (
            failure is null
            || failure.Code is ProblemCode.CutoverRequired or ProblemCode.HookMissing or ProblemCode.ReleaseNotFound
        )
            return null;
        bool isCounted = !_beganWithoutSource && !versions.View.IsDown(Source);
        _beganWithoutSource = false;
        if (isCounted && attempt >= options.Retry.MaximalAttempts)
            return null;
        TimeSpan backOff = isCounted ? options.Retry.BackOff(attempt) : options.SourcePause;
        MigrationLog.Retry(log, Key.ToString(), attempt, backOff.TotalSeconds, failure.Message);
        return new Retry(backOff, isCounted);
    }

    /// <inheritdoc/>
    public override async Task<string?> EndAsync(OperationState end, string? reason)
    {
        switch (end)
        {
            case OperationState.Succeeded:
                // If the guest has ended just now, the upgrade that starts it again migrates what it misses.
                versions.ReportCaughtUp(Key);
                break;
            case OperationState.Failed:
                reason =
                    $"{reason} It was tried {Status.Attempt} times: fix that, then start it again with Start-StateMigration.";
                break;
            default:
                try
                {
                    await EndHookAsync();
                }
                catch (RefusalException e)
                {
                    // Two hooks never run at once all the same: the guest's agent ends one before it begins another.
                    reason += $" Its hook may still run until the guest stops: {e.Message}";
                }
                break;
        }
        MigrationLog.Ended(log, Key.ToString(), end.ToMigrationState(), reason);
        return reason;
    }

    /// <inheritdoc/>
    public override async Task EndedAsync(OperationState end, CancellationToken cancellation)
    {
        if (end == OperationState.Succeeded)
            _table.ReportSucceeded(Key);
        // The address of the migration's source leads to the guest's own predecessor again, or nowhere.
        await routes.FlushAsync(cancellation);
    }

    // Whether a hook runs, or has run, in the guest that runs now.
    private bool IsUnderWayIn(DateTimeOffset? guest) => Record.Run is not null && Record.Guest == guest;

    private Task EndHookAsync() =>
        guests.EndCommandAsync(Key, MigrationOptions.CommandName, options.EndGrace, CancellationToken.None);

    private async Task RunHookAsync(string name, CancellationToken cancellation)
    {
        // The predecessor address must lead to the older version before the hook begins.
        await routes.FlushAsync(cancellation);
        MigrationRecord record = Record;
        // The attempt's own deadline ends the hook earlier. A hook that an earlier daemon began keeps the time that it got then.
        var hook = new Hook(Key, name, AttemptDeadline)
        {
            Variables = new Dictionary<string, string>
            {
                ["VM_MIGRATE_FROM"] = record.Info.From.ToString(),
                ["VM_MIGRATE_TO"] = record.Info.To.ToString(),
            },
            Predecessor = record.Info.From,
            Identity = new CommandIdentity(MigrationOptions.CommandName, record.Run!),
            Progress = said => _table.Report(Key, said.Progress, said.Message),
            Wording = new($"The {name} hook of {Key} exited with status"),
        };
        if (await runner.TryRunAsync(hook, cancellation) is { } failure)
            throw new RefusalException(
                ProblemCode.HookFailed,
                failure,
                name == "verify" ? "What it misses was not copied, or was changed since; nothing of the older version was." : null
            );
    }

    private static PhaseStep Step(MigrationPhase phase, Func<CancellationToken, Task> run) =>
        new(phase, token => Silently(run(token)));

    private static async Task<string?> Silently(Task done)
    {
        await done;
        return null;
    }

    /// <summary>A step that everyone may see. It has the attempt's deadline.</summary>
    private sealed record PhaseStep(MigrationPhase Phase, Func<CancellationToken, Task<string?>> RunAsync)
        : OperationStep(Phase.ToString(), Timeout.InfiniteTimeSpan, RunAsync);
}
