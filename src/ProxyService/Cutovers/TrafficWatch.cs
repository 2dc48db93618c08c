using VersionManager.Contracts;
using VersionManager.ProxyService.Cutovers.Local;
using VersionManager.ProxyService.Cutovers.Peers;
using VersionManager.ProxyService.Reconciling;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Cutovers;

/// <summary>Polls peers for whatever one application is waiting for: a decision, a confirmation, or readiness to
/// switch.</summary>
internal sealed class TrafficWatch(
    OwnAddress self,
    VersionTable versions,
    RecordExchange exchange,
    MemberSurvey survey,
    AutomaticCutover automatic,
    SharedDecisions decisions,
    TimeProvider clock,
    ILogger<TrafficWatch> log
)
{
    private static readonly Backoff Polling = new(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(2));
    private static readonly TimeSpan Heartbeat = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(30);

    /// <summary>Runs until it is cancelled, starting over whenever the situation changes.</summary>
    public async Task RunAsync(string application, CancellationToken cancellation)
    {
        while (true)
        {
            Situation situation = SituationOf(application);
            try
            {
                await versions.RunWhileAsync(
                    _ => SituationOf(application) == situation,
                    token => HandleAsync(application, situation, token),
                    cancellation
                );
            }
            catch (Exception error) when (!cancellation.IsCancellationRequested)
            {
                TrafficLog.Crashed(log, application, error);
                await Task.Delay(RetryDelay, clock, cancellation);
            }
        }
    }

    private Situation SituationOf(string application)
    {
        TrafficRecord record = versions.View.TrafficOf(application);
        return new Situation(
            record.Pending?.Cutover,
            record.Standing is Standing.Unconfirmed or Standing.Suspended,
            record.IsClustered,
            automatic.TargetOf(application)
        );
    }

    private Task HandleAsync(string application, Situation situation, CancellationToken cancellation) =>
        situation switch
        {
            { Pending: { Members.Count: > 1 } cutover } => Task.WhenAll(
                cutover
                    .Members.Except([self.Value])
                    .Select(member => WatchMemberAsync(application, cutover, member, cancellation))
                    .Append(ResolveAsync(application, cutover, cancellation))
            ),
            { NeedsConfirmation: true } => PollAsync(() => survey.RunAsync(application, [], cancellation), cancellation),
            { Pending: null, Target: { } target } => SwitchAsync(application, target, cancellation),
            { IsClustered: true } => DiscoverAsync(application, cancellation),
            _ => Task.Delay(Timeout.InfiniteTimeSpan, clock, cancellation),
        };

    private async Task ResolveAsync(string application, Cutover cutover, CancellationToken cancellation)
    {
        if (cutover.Store is null)
            return;
        await versions.WaitAsync(view => view.TrafficOf(application).Pending?.AbortProposal is not null, cancellation);
        if (versions.View.TrafficOf(application).Pending is { AbortProposal: { } reason } pending && pending.Cutover == cutover)
            await decisions.ProposeAbortAsync(application, cutover, reason, cancellation);
    }

    // The coordinator and each member watch each other. A member in doubt asks everyone for the decision.
    private async Task WatchMemberAsync(string application, Cutover cutover, string member, CancellationToken cancellation)
    {
        long heard = clock.GetTimestamp();
        while (true)
        {
            await Task.Delay(Heartbeat, clock, cancellation);
            bool isWatched =
                cutover.Coordinator == self.Value
                || cutover.Coordinator == member
                || versions.View.TrafficOf(application).Pending is { IsInDoubt: true };
            if (!isWatched || (await exchange.AskAsync(application, member, cancellation)).Traffic is not null)
                heard = clock.GetTimestamp();
            else if (clock.GetElapsedTime(heard) >= SilenceTimeout)
                versions.Apply(application, new TrafficEvent.GaveUp(cutover.Id, $"{member} became unreachable."));
        }
    }

    private async Task SwitchAsync(string application, Version target, CancellationToken cancellation)
    {
        if (versions.View.TrafficOf(application).AttemptsLeft.ContainsKey(target))
            await Task.Delay(RetryDelay, clock, cancellation);
        await PollAsync(() => automatic.TryStartAsync(application, target, cancellation), cancellation);
    }

    // Finds new members, and tells excluded ones that have come back.
    private async Task DiscoverAsync(string application, CancellationToken cancellation)
    {
        for (TimeSpan delay = Heartbeat; ; delay = IdleInterval)
        {
            await Task.Delay(delay, clock, cancellation);
            await survey.RunAsync(application, [], cancellation);
        }
    }

    private async Task PollAsync(Func<Task> poll, CancellationToken cancellation)
    {
        for (int attempt = 1; ; attempt++)
        {
            await poll();
            await Task.Delay(Polling.After(attempt), clock, cancellation);
        }
    }

    private sealed record Situation(Cutover? Pending, bool NeedsConfirmation, bool IsClustered, Version? Target);
}
