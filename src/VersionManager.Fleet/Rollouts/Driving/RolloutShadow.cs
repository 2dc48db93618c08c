using VersionManager.Contracts;
using VersionManager.Contracts.Comparisons;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;
using VersionManager.Fleet.Comparisons;
using VersionManager.Fleet.Events;
using VersionManager.Fleet.Shadows;

namespace VersionManager.Fleet.Rollouts;

/// <summary>Starts a rollout's temporary shadows from the nodes' copies of the release, judges them and removes them.</summary>
internal sealed class RolloutShadow(RolloutTarget target, RolloutPlan plan, FleetWork work)
{
    private const int ReasonsShown = 3;

    private readonly ShadowPlan _shadow = plan.Shadow!;
    private readonly ReleaseKey _key = new(target.Record.Application, target.Record.Version);

    public async Task<ShadowOutcome> RunAsync(IReadOnlyList<string> names)
    {
        ShadowMember[] members = [.. names.Select(name => new ShadowMember(name, target[name].ConnectAsync))];
        var group = new ShadowGroup(_key, _shadow.IsCluster, members, _shadow.Request with { IsTemporary = true })
        {
            Throttle = work.Throttle,
            Progress = (node, status, done) => work.Output.Progress(_key.Application, $"{node}: {status}", done),
        };
        await using (group.ConfigureAwait(false))
        {
            ShadowOutcome outcome;
            try
            {
                await Task.WhenAll(members.Select(RemoveEarlierAsync)).ConfigureAwait(false);
                outcome = await JudgeAsync(group).ConfigureAwait(false);
            }
            finally
            {
                await group.RemoveAllAsync(work.Cancellation).ConfigureAwait(false);
            }
            // What a cleanup hook has left in the active version could collide with the real migration.
            return
                outcome.Result.Outcome == GateOutcome.Passed
                && Reasons(members.Select(member => member.RemovalFailure)) is { } left
                ? outcome with
                {
                    Result = outcome.Result with
                    {
                        Outcome = GateOutcome.Inconclusive,
                        Message = $"{outcome.Result.Message} {left}",
                    },
                }
                : outcome;
        }
    }

    // The shadow of a lost shell lives until its lease expires, and an operator's own has old state.
    private async Task RemoveEarlierAsync(ShadowMember member)
    {
        try
        {
            ShadowInfo? earlier = await member
                .AskAsync((client, token) => client.FindShadowAsync(_key.Application, token), work.Cancellation)
                .ConfigureAwait(false);
            if (earlier?.Version == _key.Version)
                await member.RemoveAsync(_key.Application, earlier.Id, force: false, work.Cancellation).ConfigureAwait(false);
        }
        catch (Exception error) when (error is NodeException or ProblemException)
        {
            member.Fail(error);
        }
    }

    private async Task<ShadowOutcome> JudgeAsync(ShadowGroup group)
    {
        var limit = TimeSpan.FromSeconds(plan.Times.StartTimeout);
        if (!await Deadline.TryWaitAsync(group.PrepareAsync, limit, TimeProvider.System, work.Cancellation).ConfigureAwait(false))
        {
            string slow = NodeNames.Of(group.Members.Where(member => !member.IsReady).Select(member => member.Name));
            return Outcome(GateOutcome.Failed, $"The shadow on {slow} was not ready in {plan.Times.StartTimeout} s.");
        }
        if (Reasons(group.Members.OrderByDescending(IsFaulty).Select(member => member.Failure)) is { } failure)
            return Outcome(group.Members.Any(IsFaulty) ? GateOutcome.Failed : GateOutcome.Inconclusive, failure);
        return _shadow.Comparison is { } options
            ? await CompareAsync(group.Members, options).ConfigureAwait(false)
            : Outcome(GateOutcome.Passed, Measurements([.. group.Members.Select(member => member.Info!)]));
    }

    private async Task<ShadowOutcome> CompareAsync(IReadOnlyList<ShadowMember> members, ComparisonOptions options)
    {
        ComparisonSummary summary = await new ComparisonRun(members, options)
        {
            Progress = (status, done) => work.Output.Progress(_key.Application, status, done),
        }
            .RunAsync(work.Cancellation)
            .ConfigureAwait(false);
        GateOutcome outcome =
            summary.Verdict == ComparisonVerdict.Different || members.Any(IsFaulty) ? GateOutcome.Failed
            : summary.Verdict == ComparisonVerdict.Same ? GateOutcome.Passed
            : GateOutcome.Inconclusive;
        double? differing = summary.Compared == 0 ? null : 100.0 * summary.Differing / summary.Compared;
        return new(
            new GateResult(_shadow.Gate, outcome, summary.Reason, differing, null, options.Tolerance, summary.Compared),
            summary
        );
    }

    // A lost connection, a restarted daemon or another operator says nothing about the release.
    private static bool IsFaulty(ShadowMember member) =>
        member.Info?.Failure is not (null or ProblemCode.ShadowInterrupted or ProblemCode.CutoverInProgress);

    private static string Measurements(ShadowInfo[] shadows) =>
        $"The migration took {Figures.Milliseconds(shadows.Max(shadow => shadow.MigrationMilliseconds))} and "
        + $"{Figures.Number(shadows.Max(shadow => shadow.DiskBytes) / (double)(1 << 20))} MB."
        + (
            shadows.Max(shadow => shadow.PauseMilliseconds) is { } pause
                ? $" Estimated pause: {Figures.Milliseconds(pause)}."
                : ""
        );

    private static string? Reasons(IEnumerable<Exception?> errors) =>
        errors.OfType<Exception>().Take(ReasonsShown).ToArray() is [_, ..] some
            ? string.Join(' ', some.Select(error => error.Message))
            : null;

    private ShadowOutcome Outcome(GateOutcome outcome, string message) => new(new GateResult(_shadow.Gate, outcome, message));
}
