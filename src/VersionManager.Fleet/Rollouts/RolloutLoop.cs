using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet.Rollouts;

/// <summary>Runs the step that the record names and writes the next revision, for as long as the lock is held.</summary>
internal sealed class RolloutLoop(
    RolloutSession session,
    RolloutLease lease,
    IRolloutActions actions,
    RolloutReporter reporter,
    TimeSpan? approvalTimeout
)
{
    private static readonly TimeSpan DefaultApprovalTimeout = TimeSpan.FromMinutes(10);

    /// <summary>Returns true when the rollout has ended or no operator came, and false if the lock was lost.</summary>
    public async Task<bool> RunAsync(CancellationToken cancellation)
    {
        while (lease.IsHeld())
        {
            RolloutRecord record = session.Record;
            reporter.Revised(record);
            RolloutRecord? next = await SuperviseAsync(record, cancellation).ConfigureAwait(false);
            if (ReferenceEquals(next, record) && session.IsCurrent(record))
                return true;
            if (next is not null && !ReferenceEquals(next, record) && lease.IsHeld())
                await session.TryWriteAsync(record, next, cancellation).ConfigureAwait(false);
        }
        return false;
    }

    /// <summary>Runs a step until it ends, too many members fail, the record changes or the lock is lost.</summary>
    /// <returns>The next revision; the same one to stop; null to look again.</returns>
    private async Task<RolloutRecord?> SuperviseAsync(RolloutRecord record, CancellationToken cancellation)
    {
        using var step = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        FailureBudget? budget = BudgetOf(record, record);
        try
        {
            Task interrupted = session.Changed.UntilAsync(
                () => !session.IsCurrent(record) || !lease.IsHeld() || budget?.Breach() is not null,
                step.Token
            );
            Task<RolloutRecord> work = RunStepAsync(record, step.Token);
            await Task.WhenAny(work, interrupted).ConfigureAwait(false);
            cancellation.ThrowIfCancellationRequested();
            RolloutRecord? next = work.IsCompleted ? await work.ConfigureAwait(false) : null;
            if (BudgetOf(record, next ?? record)?.Breach() is not { } breach)
                return next;
            reporter.Judged(record, [new GateResult("Nodes", GateOutcome.Failed, breach)]);
            return record.Abort(breach + MigrationStep.RollbackAdvice(record));
        }
        finally
        {
            step.Cancel();
        }
    }

    private FailureBudget? BudgetOf(RolloutRecord record, RolloutRecord next) =>
        next.IsAborted ? null : new FailureBudget(record, RolloutPlan.Require(next), session.Links);

    private async Task<RolloutRecord> RunStepAsync(RolloutRecord record, CancellationToken cancellation)
    {
        await session.StoredAsync(cancellation).ConfigureAwait(false);
        if (record.IsFinished())
        {
            await session.SettleAsync(cancellation).ConfigureAwait(false);
            return record;
        }
        if (record.IsAborted)
            return await new RollbackStep(session, actions).RunAsync(record, cancellation).ConfigureAwait(false);

        var context = new StepContext(record, session, actions, reporter);
        if (record.IsSuspected)
        {
            await new SuspicionStep(context).ReturnClientsAsync(cancellation).ConfigureAwait(false);
            return await WaitForOperatorAsync(context, cancellation).ConfigureAwait(false);
        }
        if (context.Plan.Suspected is not null)
            return await new SuspicionStep(context).RestoreClientsAsync(cancellation).ConfigureAwait(false);
        if (record.IsHeld())
            return await WaitForOperatorAsync(context, cancellation).ConfigureAwait(false);
        // No step ends while it is unclear whether a member counts against the budget. Only gates start without knowing.
        if (context.Step.Gate is null)
            await session.SynchronizeAsync(cancellation).ConfigureAwait(false);
        Task<RolloutRecord> running = context.Step.Kind switch
        {
            StepKind.Upload => new UploadStep(context).RunAsync(cancellation),
            StepKind.Shadow => new ShadowStep(context).RunAsync(cancellation),
            StepKind.Migrate => new MigrationStep(context).RunAsync(cancellation),
            StepKind.Switch => new SwitchStep(context).RunAsync(cancellation),
            StepKind.Retire or StepKind.Prune => new RetireStep(context).RunAsync(cancellation),
            StepKind.Approval => new GateStep(context).RunAsync(cancellation),
            StepKind.Complete => Task.FromResult(context.Advance()),
            _ => new StageStep(context).RunAsync(cancellation),
        };
        RolloutRecord next = await running.ConfigureAwait(false);
        if (next.Step > record.Step)
            await session.SynchronizeAsync(cancellation).ConfigureAwait(false);
        return next;
    }

    private async Task<RolloutRecord> WaitForOperatorAsync(StepContext context, CancellationToken cancellation)
    {
        bool isExpected = context.Record.State == RolloutState.Suspended || context.Step.Kind == StepKind.Approval;
        Task timeout = session.Changed.SleepAsync(
            approvalTimeout ?? (isExpected ? DefaultApprovalTimeout : TimeSpan.Zero),
            cancellation
        );
        if (await new GateStep(context).WatchAsync(timeout, cancellation).ConfigureAwait(false) is { } rejected)
            return rejected;
        await session.SettleAsync(cancellation).ConfigureAwait(false);
        return context.Record;
    }
}
