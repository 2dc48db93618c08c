using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Cutovers.Local;
using VersionManager.ProxyService.Cutovers.Peers;
using VersionManager.ProxyService.Operations;
using VersionManager.ProxyService.Reconciling;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Verifications;
using VersionManager.ProxyService.Versions;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Cutovers;

/// <summary>Coordinates one cutover: runs each phase on all members before the next, decides, and tells them.</summary>
/// <remarks>It is never resumed. A daemon that finds no commit in the traffic record aborts, or asks etcd.</remarks>
internal sealed class CutoverOperation(
    string application,
    Cutover cutover,
    LocalMember local,
    IReadOnlyList<ICutoverMember> remotes,
    RecordExchange exchange,
    VersionTable versions,
    CutoverHooks hooks,
    SharedDecisions decisions,
    StatusBoard board,
    CutoverEvidence evidence,
    TimeProvider clock,
    ILogger<LocalMember> log
) : UnsavedOperation
{
    private static readonly TimeSpan CommitTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(10);
    private static readonly Backoff Polling = new(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(1));

    /// <inheritdoc/>
    public override string ToString() => $"The cutover of {application} to {cutover.To}";

    /// <inheritdoc/>
    public override Task<IReadOnlyList<OperationStep>> BeginAsync(CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<OperationStep>>([
            .. Enum.GetValues<CutoverPhase>()
                .Where(IsNeeded)
                .Select(phase => Step(phase.ToString(), token => RunAsync(phase, token))),
        ]);

    /// <inheritdoc/>
    public override Retry? Next(RefusalException? failure) => null;

    /// <inheritdoc/>
    public override async Task UndoAsync(OperationStep? step, StepEnd end)
    {
        if (end != StepEnd.Paused)
            return;
        // Reopen now, or clients would wait for the next daemon.
        local.GiveUp("The cutover leader's daemon stopped.");
        await CloseAsync();
    }

    /// <inheritdoc/>
    public override Task<string?> EndAsync(OperationState end, string? reason)
    {
        if (reason is not null)
            Abort(reason);
        return Task.FromResult(reason);
    }

    /// <inheritdoc/>
    public override async Task EndedAsync(OperationState end, CancellationToken cancellation)
    {
        try
        {
            // After a commit, polling would compete with the clients that are resuming.
            if (end == OperationState.Succeeded)
                await board.WaitUntilFinishedAsync(application, cancellation);
            await local.DisposeAsync();
            await Task.WhenAll(remotes.Select(remote => FollowAsync(remote.Address, cancellation)));
            // After an abort, this node's clients may not have resumed yet. Its cleanup then saves the records.
            if (board.Of(application).Local is { IsFinished: true })
                evidence.Save(application, cutover.Id);
        }
        finally
        {
            await CloseAsync();
            board.Update(application, status => status.Coordinating == cutover.Id ? status with { Coordinating = null } : status);
        }
    }

    private bool IsNeeded(CutoverPhase phase) =>
        phase switch
        {
            CutoverPhase.PreCopy => cutover.MovesClients || cutover.Rejoins,
            CutoverPhase.Fence => cutover.MovesClients,
            CutoverPhase.Pause => HasHook("pause"),
            CutoverPhase.FinalCopy => HasHook(cutover.CopyHook),
            CutoverPhase.Verify => HasHook("verify"),
            _ => true,
        };

    private bool HasHook(string hook) => cutover.CopiesData && hooks.Has(new ReleaseKey(application, cutover.Newer), hook);

    private async Task RunAsync(CutoverPhase phase, CancellationToken cancellation)
    {
        if (phase == CutoverPhase.Commit)
        {
            await CommitAsync(cancellation);
            return;
        }
        // Test etcd's quorum before clients wait, and again at the last point where members can abort without it.
        CutoverPhase pausing = IsNeeded(CutoverPhase.Pause) ? CutoverPhase.Pause : CutoverPhase.Fence;
        if (cutover.Store is not null && (phase == pausing || phase == CutoverPhase.Prepare))
            await RunWhileProceedingAsync(token => decisions.OpenAsync(application, cutover, token), cancellation);
        // The coordinator prepares before anyone else, so that after a crash it knows that others may be in doubt.
        if (phase == CutoverPhase.Prepare)
            await local.RunAsync(phase, cancellation);
        IReadOnlyList<ICutoverMember> members = phase == CutoverPhase.Prepare ? remotes : [.. remotes, local];
        await RunOnAllAsync(members, (member, token) => member.RunAsync(phase, token), cancellation);
        if (phase == CutoverPhase.Check)
            await RunWhileProceedingAsync(
                token => Task.WhenAll(cutover.Excluded.Select(address => ExcludeAsync(address, token))),
                cancellation
            );
        if (phase == CutoverPhase.PreCopy && cutover.CopyOnly)
        {
            await WaitForOperatorAsync(members, cancellation);
            // Days may have passed.
            await RunAsync(CutoverPhase.Check, cancellation);
            await RunAsync(CutoverPhase.PreCopy, cancellation);
        }
    }

    // Probes use the same connections as phases, so that none overlaps a copy hook on any member.
    private async Task WaitForOperatorAsync(IReadOnlyList<ICutoverMember> members, CancellationToken cancellation)
    {
        Cutover? continued;
        while ((continued = Continued(versions.View)) is null)
        {
            await RunOnAllAsync(members, (member, token) => member.ProbeAsync(token), cancellation);
            await RunWhileProceedingAsync(
                token =>
                    Deadline.TryWaitAsync(
                        wait => versions.WaitAsync(view => Continued(view) is not null, wait),
                        ProbeInterval,
                        clock,
                        token
                    ),
                cancellation
            );
        }
        cutover = continued;
        foreach (ICutoverMember member in members)
            member.Continue(continued);

        Cutover? Continued(VersionView view) =>
            view.TrafficOf(application).Pending?.Cutover is { CopyOnly: false } now && now.Id == cutover.Id ? now : null;
    }

    // All members now refuse to confirm an excluded one. If it is up, it learns of its exclusion here, and must close.
    private async Task ExcludeAsync(string address, CancellationToken cancellation)
    {
        PeerResponse response = await exchange.AskAsync(application, address, cancellation);
        bool isUp = response.Traffic is not null;
        while (response.Fence is { Error: null })
            response = await exchange.AskAsync(application, address, cancellation);
        string? error = response switch
        {
            { Fence.Error: { } failure } => PrintableText.Of(failure),
            { Traffic: null } when isUp => "It stopped responding.",
            { Traffic: { Active: not null, Standing: Standing.Confirmed } } => "It did not accept its exclusion.",
            _ => null,
        };
        if (error is not null)
            Abort($"{address} is excluded, but may still accept writes. Stop its guest or power it off. {error}");
    }

    private async Task RunWhileProceedingAsync(Func<CancellationToken, Task> work, CancellationToken cancellation)
    {
        await versions.RunWhileAsync(local.IsProceeding, work, cancellation);
        if (!local.IsProceeding(versions.View))
            throw new RefusalException(ProblemCode.CutoverAborted, "It was aborted.");
    }

    private Task RunOnAllAsync(
        IReadOnlyList<ICutoverMember> members,
        Func<ICutoverMember, CancellationToken, Task> work,
        CancellationToken cancellation
    ) => RunWhileProceedingAsync(token => Task.WhenAll(members.Select(member => RunOnAsync(member, work, token))), cancellation);

    private async Task RunOnAsync(
        ICutoverMember member,
        Func<ICutoverMember, CancellationToken, Task> work,
        CancellationToken cancellation
    )
    {
        try
        {
            await work(member, cancellation);
        }
        catch (Exception error) when (!cancellation.IsCancellationRequested)
        {
            // This cancels the phase on the other members too.
            Abort($"{member.Address}: {(RefusalException.Of(error) ?? error).Message}");
        }
    }

    private async Task CommitAsync(CancellationToken cancellation)
    {
        while (!await TryDecideAsync(cancellation))
            await Task.Delay(CommitTimeout, clock, cancellation);
        // A member that misses this asks for the decision.
        using var deadline = new Deadline(CommitTimeout, clock, cancellation);
        await Task.WhenAll(remotes.Select(remote => remote.RunAsync(CutoverPhase.Commit, deadline.Token)))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<bool> TryDecideAsync(CancellationToken cancellation)
    {
        try
        {
            await local.RunAsync(CutoverPhase.Commit, cancellation);
            return true;
        }
        catch (IOException error) when (!DiskErrors.IsDiskFull(error))
        {
            // The commit may be on the disk in spite of the error, so aborting is no longer safe.
            TrafficLog.Problem(log, application, $"The commit cannot be saved: {error.Message}");
            return false;
        }
    }

    /// <summary>Tells a member the decision, and waits until it has resumed its clients or is unreachable.</summary>
    private async Task FollowAsync(string address, CancellationToken cancellation)
    {
        for (int attempt = 1; (await exchange.AskAsync(application, address, cancellation)).Traffic is { } peer; attempt++)
        {
            CutoverProgress? progress = board.Of(application).Peers.GetValueOrDefault(address);
            if (
                peer.Last?.Cutover.Id != cutover.Id
                || peer.Pending is not null
                || !peer.Last.NeedsCleanup
                || (progress?.Id == cutover.Id && progress.IsFinished)
            )
                return;
            await Task.Delay(Polling.After(attempt), clock, cancellation);
        }
        var unknown = new CutoverProgress(
            cutover.Id,
            Problem: "It is unreachable. Its clients wait until it learns the decision.",
            Verification: [.. evidence.Of(application, cutover.Id).Where(record => record.Member == address)]
        );
        board.Update(application, status => status with { Peers = status.Peers.SetItem(address, unknown) });
    }

    private void Abort(string reason) => versions.Apply(application, new TrafficEvent.Aborted(cutover.Id, reason));

    private async Task CloseAsync()
    {
        foreach (ICutoverMember member in remotes.Append(local))
            await member.DisposeAsync();
    }
}
