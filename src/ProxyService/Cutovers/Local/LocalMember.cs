using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Cutovers.Following;
using VersionManager.ProxyService.Reconciling;
using VersionManager.ProxyService.Shadows;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Verifications;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Cutovers.Local;

/// <summary>Makes this node's member of a cutover.</summary>
internal delegate LocalMember CreateMember(string application, Cutover cutover);

/// <summary>Runs the phases of one cutover on this node, whichever node coordinates it.</summary>
internal sealed class LocalMember(
    string application,
    Cutover cutover,
    OwnAddress self,
    VersionTable versions,
    TrafficReconciler reconciler,
    CutoverChecks checks,
    CutoverHooks hooks,
    HookServers servers,
    CopyPriority priority,
    FollowHook follow,
    CutoverEvidence evidence,
    SharedDecisions decisions,
    ShadowRunner shadows,
    StatusBoard board,
    TimeProvider clock,
    ILogger<LocalMember> log
) : ICutoverMember
{
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(15);
    private readonly ReleaseKey _newer = new(application, cutover.Newer);
    private readonly ReleaseKey _target = new(application, cutover.To);
    private readonly ReleaseKey? _source = cutover.From is { } from ? new ReleaseKey(application, from) : null;
    private bool _hasJoined;
    private ITimer? _pauseLimit;
    private CopyProbe? _probe;

    /// <inheritdoc/>
    public string Address => self.Value;

    private bool IsCoordinator => cutover.Coordinator == Address;

    /// <summary>Durably records that this node takes part, once the previous cutover has cleaned up.</summary>
    /// <exception cref="RefusalException">The node is in another cutover, or its versions have changed.</exception>
    public async Task JoinAsync(CancellationToken cancellation)
    {
        if (versions.View.TrafficOf(application).Pending is null)
            await Deadline.TryWaitAsync(
                token => board.WaitUntilFinishedAsync(application, token),
                JoinTimeout,
                clock,
                cancellation
            );
        PendingCutover? pending = versions.Apply(application, new TrafficEvent.Joined(cutover, IsCoordinator)).Pending;
        _hasJoined = pending?.Cutover.Id == cutover.Id;
        if (!_hasJoined)
            throw pending is null
                ? new RefusalException(
                    ProblemCode.CutoverBlocked,
                    $"The versions of '{application}' have just changed.",
                    "Switch again."
                )
                : new RefusalException(ProblemCode.CutoverInProgress, $"Another cutover of '{application}' is running.");
    }

    /// <inheritdoc/>
    public async Task RunAsync(CutoverPhase phase, CancellationToken cancellation)
    {
        if (!_hasJoined)
            await JoinAsync(cancellation);
        if (cutover.CopyOnly && phase > CutoverPhase.PreCopy)
            throw new RefusalException(ProblemCode.CutoverAborted, "No operator has continued this copy-only cutover.");
        CutoverLog.Phase(log, cutover.Id, application, cutover.To, phase);
        if (phase == CutoverPhase.Commit)
            await CommitAsync(cancellation);
        else if (!await versions.RunWhileAsync(IsPending, token => RunPhaseAsync(phase, token), cancellation))
            throw Aborted();
    }

    /// <inheritdoc/>
    public async Task ProbeAsync(CancellationToken cancellation)
    {
        versions.Apply(application, new TrafficEvent.WaitBegan(cutover.Id));
        CopyProbe probe = _probe ??= new CopyProbe(_newer, cutover, hooks, follow, evidence, clock, log);
        CommandProgress? said = null;
        if (!await versions.RunWhileAsync(IsPending, async token => said = await probe.RunAsync(token), cancellation))
            throw Aborted();
        Report(progress => progress with { Hook = said });
    }

    /// <inheritdoc/>
    public void Continue(Cutover proposal)
    {
        Cutover? continued = versions.Apply(application, new TrafficEvent.Continued(proposal)).Pending?.Cutover;
        cutover = continued is { CopyOnly: false } && continued.Id == cutover.Id ? continued : throw Aborted();
    }

    /// <summary>Aborts on this node, unless it has prepared. With etcd, it then proposes the abort.</summary>
    public void GiveUp(string reason) => versions.Apply(application, new TrafficEvent.GaveUp(cutover.Id, reason));

    /// <summary>Whether the cutover is undecided on this node.</summary>
    public bool IsPending(VersionView view) => view.TrafficOf(application).Pending?.Cutover.Id == cutover.Id;

    /// <summary>Whether it is undecided, and this node has no reason to abort it.</summary>
    public bool IsProceeding(VersionView view) => IsPending(view) && view.TrafficOf(application).Pending!.AbortProposal is null;

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        GiveUp($"{Address} lost its connection to the cutover leader.");
        if (_pauseLimit is not null)
            await _pauseLimit.DisposeAsync();
    }

    private async Task RunPhaseAsync(CutoverPhase phase, CancellationToken cancellation)
    {
        Report(progress => progress with { Phase = phase, Hook = null });
        switch (phase)
        {
            case CutoverPhase.Check:
                // A follower's pre-copy is short, so the drain can watch connections meanwhile.
                if (!cutover.CopyOnly && follow.IsReady(_target))
                    versions.Apply(application, new TrafficEvent.Copied(cutover.Id));
                await follow.YieldToCutoverAsync(application, cancellation);
                await shadows.YieldToCutoverAsync(application, cancellation);
                // The target's own deactivate hook must not overlap the copy.
                await reconciler.WaitForRoleAsync(_target, cancellation);
                Warn([.. (await checks.RunAsync(application, cutover, cancellation)).Warnings.Select(PrintableText.Of)]);
                break;
            case CutoverPhase.PreCopy:
                await (cutover.Rejoins ? RejoinAsync(cancellation) : PreCopyAsync(cancellation));
                break;
            case CutoverPhase.Pause:
                StartPause();
                await hooks.RunAsync(_newer, cutover, "pause", "pause", cancellation);
                break;
            case CutoverPhase.Fence:
                await FenceAsync(cancellation);
                break;
            case CutoverPhase.FinalCopy:
                await hooks.RunAsync(_newer, cutover, cutover.CopyHook, "final", cancellation);
                break;
            case CutoverPhase.Verify:
                await hooks.RunAsync(_newer, cutover, "verify", "verify", cancellation);
                break;
            case CutoverPhase.Prepare:
                // A change of members pauses nobody, but must not wait for ever either.
                StartTimer();
                Advance(CutoverStage.Prepared);
                break;
        }
    }

    // An operator's cutover has shown them with its plan.
    private void Warn(string[] warnings)
    {
        foreach (string warning in warnings)
            TrafficLog.Problem(log, application, warning);
        if (cutover.IsAutomatic && warnings.Length > 0)
            Report(progress => progress with { Warnings = string.Join('\n', warnings) });
    }

    private Task RejoinAsync(CancellationToken cancellation) =>
        versions.View.TrafficOf(application) is { NeedsOperator: true } record
            ? hooks.RunAsync(_target, cutover with { From = record.LastServed }, "rejoin", "rejoin", cancellation)
            : Task.CompletedTask;

    private async Task PreCopyAsync(CancellationToken cancellation)
    {
        // The hook of a release without the strategy skips what it has copied, so a pre-copy would hide later updates.
        if (cutover.CopiesData && versions.View.TrafficOf(application).CutoverVersions.ContainsKey(cutover.Newer))
            await priority.RunAsync(_target, () => hooks.RunAsync(_newer, cutover, cutover.CopyHook, "precopy", cancellation));
        versions.Apply(application, new TrafficEvent.Copied(cutover.Id));
        await servers.StartAsync(application, cutover, cancellation);
        await WaitForSourceAsync(cancellation);
    }

    private async Task FenceAsync(CancellationToken cancellation)
    {
        StartPause();
        Advance(CutoverStage.Paused);
        await WaitForSourceAsync(cancellation);
        Advance(CutoverStage.Fenced);
        if (cutover.CopiesData && _source is { } source && await reconciler.WaitForRoleAsync(source, cancellation) is { } failure)
            throw new RefusalException(ProblemCode.HookFailed, failure);
    }

    // Where the source is unknown, the clients of every version are fenced.
    private async Task WaitForSourceAsync(CancellationToken cancellation) =>
        await Task.WhenAll(
            from key in _source is { } source ? [source] : versions.View.Running
            where key.Application == application
            select reconciler.WaitForAdmissionAsync(key, cancellation)
        );

    private async Task CommitAsync(CancellationToken cancellation)
    {
        Report(progress => progress with { Phase = CutoverPhase.Commit });
        if (!IsCoordinator)
            versions.Apply(application, new TrafficEvent.Committed(cutover.Id));
        else if (cutover.Store is null)
            versions.Apply(application, new TrafficEvent.CommitDecided(cutover.Id));
        else
            await versions.RunWhileAsync(
                IsPending,
                token => decisions.ProposeCommitAsync(application, cutover, token),
                cancellation
            );
        if (versions.View.TrafficOf(application).Last is not { Failure: null } last || last.Cutover.Id != cutover.Id)
            throw Aborted();
    }

    private void StartPause()
    {
        Report(progress => progress with { PausedAt = progress.PausedAt ?? clock.GetTimestamp() });
        StartTimer();
    }

    private void StartTimer() =>
        _pauseLimit ??= clock.CreateTimer(_ => OnPauseLimit(), null, cutover.MaxPause, Timeout.InfiniteTimeSpan);

    private void OnPauseLimit()
    {
        CutoverPhase? phase = board.Of(application).Local?.Phase;
        string activity = board.Of(application).Local is { Phase: > CutoverPhase.PreCopy, Hook.Message: { } said }
            ? $" ({said})"
            : "";
        string where = hooks.NamesPhases(application) ? $" in phase {phase}" : activity;
        string reason = $"The pause reached its limit of {cutover.MaxPauseMilliseconds} ms{where}. -MaxPause sets another.";
        // The coordinator may abort until it starts to write its decision.
        if (IsCoordinator && phase != CutoverPhase.Commit)
            versions.Apply(application, new TrafficEvent.Aborted(cutover.Id, reason));
        else
            GiveUp(reason);
    }

    private void Advance(CutoverStage stage)
    {
        PendingCutover? pending = versions.Apply(application, new TrafficEvent.Advanced(cutover.Id, stage)).Pending;
        if (pending?.Cutover.Id != cutover.Id || pending.Stage != stage)
            throw Aborted();
    }

    private void Report(Func<CutoverProgress, CutoverProgress> change) => board.Report(application, cutover.Id, change);

    private RefusalException Aborted() =>
        new(ProblemCode.CutoverAborted, versions.View.TrafficOf(application).Last?.Failure ?? "The phases arrived out of order.");
}
