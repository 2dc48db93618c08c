using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet.Rollouts;

/// <summary>What an operator can do with a rollout. All progress is in the record, so any shell can take over.</summary>
/// <param name="fleet">The members.</param>
/// <param name="known">The first record of a new rollout, or any revision of an existing one.</param>
/// <param name="actions">Uploads, cutovers, retirement and gate scripts.</param>
/// <param name="reporter">Receives the progress.</param>
internal sealed class RolloutDriver(RolloutFleet fleet, RolloutEnvelope known, IRolloutActions actions, RolloutReporter reporter)
{
    private bool _hasDriven;

    /// <summary>Whether to take the lock from a live holder.</summary>
    public bool Force { get; init; }

    /// <summary>How long to wait while the rollout is paused or suspended; null for the default.</summary>
    public TimeSpan? ApprovalTimeout { get; init; }

    /// <summary>Starts a new rollout and drives it.</summary>
    public async Task<AppRollout> StartAsync(CancellationToken cancellation) =>
        await DriveAsync(
                await fleet.Author.SignAsync(known.Open(), cancellation).ConfigureAwait(false),
                takeover: null,
                cancellation
            )
            .ConfigureAwait(false);

    /// <summary>Continues an existing rollout. Fails if another driver is alive.</summary>
    public Task<AppRollout> TakeOverAsync(CancellationToken cancellation) => DriveAsync(known, Revisions.Resume, cancellation);

    public Task<AppRollout> ResumeAsync(CancellationToken cancellation) =>
        known.Open().IsHeld() ? ReleaseAsync(Revisions.Resume, cancellation) : TakeOverAsync(cancellation);

    /// <summary>Approves the pause that the operator saw, and not a suspicion that has arisen since.</summary>
    public Task<AppRollout> ApproveAsync(CancellationToken cancellation) =>
        ReleaseAsync(
            record => record.IsSuspected && !known.Open().IsSuspected ? record : record.Approve(known.Open().Step),
            cancellation
        );

    public Task<AppRollout> SuspendAsync(string reason, CancellationToken cancellation) =>
        ChangeAsync(record => record.Suspend(reason), cancellation);

    /// <summary>Rolls back. That needs neither the lock nor a quorum.</summary>
    public async Task<AppRollout> StopAsync(string reason, bool skipsUnreachable, CancellationToken cancellation)
    {
        using var session = new RolloutSession(fleet, known);
        // The rollout may have completed while the operator read the prompt.
        await session.ReadAnyAsync(cancellation).ConfigureAwait(false);
        session.StartWriting(() => true);
        await session.ChangeAsync(record => record.Stop(reason), cancellation).ConfigureAwait(false);
        if (session.Record is { State: RolloutState.RollingBack } aborted)
        {
            reporter.Revised(aborted);
            var rollback = new RollbackStep(session, actions) { SkipsUnreachable = skipsUnreachable };
            await session
                .TryWriteAsync(aborted, await rollback.RunAsync(aborted, cancellation).ConfigureAwait(false), cancellation)
                .ConfigureAwait(false);
            await session.StoredAsync(cancellation).ConfigureAwait(false);
            reporter.Revised(session.Record);
        }
        await session.SettleAsync(cancellation).ConfigureAwait(false);
        reporter.Ended(session.Links);
        return session.Describe();
    }

    // Ends a pause or suspension, and leaves the rest to the lock holder if there is one.
    private async Task<AppRollout> ReleaseAsync(Func<RolloutRecord, RolloutRecord> change, CancellationToken cancellation)
    {
        try
        {
            return await DriveAsync(known, change, cancellation).ConfigureAwait(false);
        }
        catch (NodeException error) when (error.Kind == NodeErrorKind.RolloutLocked && !_hasDriven)
        {
            return await ChangeAsync(change, cancellation).ConfigureAwait(false);
        }
    }

    private async Task<AppRollout> ChangeAsync(Func<RolloutRecord, RolloutRecord> change, CancellationToken cancellation)
    {
        using var session = new RolloutSession(fleet, known);
        await session.ReadAsync(cancellation).ConfigureAwait(false);
        session.StartWriting(() => true);
        await session.ChangeAsync(change, cancellation).ConfigureAwait(false);
        await session.SettleAsync(cancellation).ConfigureAwait(false);
        return session.Describe();
    }

    // After a gap in the lease, another driver may have acted.
    // So each lease gets a new session, and unsent decisions are dropped.
    private async Task<AppRollout> DriveAsync(
        RolloutEnvelope start,
        Func<RolloutRecord, RolloutRecord>? takeover,
        CancellationToken cancellation
    )
    {
        if (Force)
            RequireMeans(known.Open());
        while (true)
        {
            var lease = new RolloutLease(fleet, Force && !_hasDriven);
            await using (lease.ConfigureAwait(false))
            {
                reporter.Waiting("Taking the rollout lock.");
                await lease.AcquireAsync(cancellation).ConfigureAwait(false);
                using var session = new RolloutSession(fleet, start);
                await session.ReadAsync(cancellation).ConfigureAwait(false);
                RequireMeans(session.Record);
                if (takeover is null)
                    session.RequireNoRival();
                session.StartWriting(lease.IsHeld);
                if (takeover is not null && !_hasDriven)
                    await session.ChangeAsync(takeover, cancellation).ConfigureAwait(false);
                _hasDriven = true;
                if (
                    await new RolloutLoop(session, lease, actions, reporter, ApprovalTimeout)
                        .RunAsync(cancellation)
                        .ConfigureAwait(false)
                )
                {
                    reporter.Ended(session.Links);
                    return session.Describe() with { LockHolder = null };
                }
            }
        }
    }

    private void RequireMeans(RolloutRecord record)
    {
        if (!record.IsOpen || record.IsAborted)
            return;
        var plan = RolloutPlan.Require(record);
        string name = $"{record.Application} {record.Version}";
        if (plan.Steps[record.Step].Kind == StepKind.Upload && !actions.HasRelease)
            throw fleet.Interrupted($"The upload of {name} did not finish. Run Invoke-AppUpgrade again with the release folder.");
        if (actions.ScriptGates < plan.ScriptGates)
        {
            throw new NodeException(
                NodeErrorKind.GateMissing,
                record.Application,
                $"The rollout of {name} has gate scripts ({plan.ScriptGates}), which nodes do not store. "
                    + "Pass them again with -Gate."
            );
        }
    }
}
