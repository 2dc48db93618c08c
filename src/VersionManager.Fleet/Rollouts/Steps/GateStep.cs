using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet.Rollouts;

/// <summary>Watches the built-in gates while the observation time passes, the scripts run and the sample fills.</summary>
internal sealed class GateStep(StepContext context)
{
    private const double ApprovedMemoryGrowth = 1.5;

    private readonly GateSampler _sampler = new(context);
    private IReadOnlyList<GateResult> _results = [];

    private string SelectionHint =>
        context.Step.Clients is { Percent: > 0, Cookie: null }
            ? " A percentage of few client addresses may select none; -CanaryCookie divides clients by cookie."
            : "";

    public async Task<RolloutRecord> RunAsync(CancellationToken cancellation)
    {
        // An approved step ran its scripts before it paused.
        if (context.Plan.Approved == context.Record.Step)
            return await EvaluateAsync(isFinal: true, cancellation).ConfigureAwait(false) ?? AcceptChanges(context.Advance());

        var observation = TimeSpan.FromSeconds(context.Plan.ObservationOf(context.Step));
        if (
            await WatchAsync(context.Session.Changed.SleepAsync(observation, cancellation), cancellation).ConfigureAwait(false) is
            { } early
        )
            return early;
        // Scripts come before the sample, because their requests may be the only ones that a canary gets.
        for (int index = 0; index < context.Actions.ScriptGates && context.Targets.Any(context.IsHealthy); index++)
        {
            Task<GateResult> script = RunScriptAsync(index, cancellation);
            if (
                (
                    await WatchAsync(script, cancellation).ConfigureAwait(false)
                    ?? _sampler.Reject([await script.ConfigureAwait(false)])
                ) is
                { } rejected
            )
                return rejected;
            context.Reporter.Judged(context.Record, [await script.ConfigureAwait(false)]);
        }
        return await DecideAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Watches the gates until a task ends. Returns the next revision if one fails first.</summary>
    public async Task<RolloutRecord?> WatchAsync(Task until, CancellationToken cancellation)
    {
        while (!until.IsCompleted)
        {
            if (await EvaluateAsync(isFinal: false, cancellation).ConfigureAwait(false) is { } rejected)
                return rejected;
            await Task.WhenAny(until, _sampler.SleepAsync(isUrgent: false, cancellation)).ConfigureAwait(false);
        }
        cancellation.ThrowIfCancellationRequested();
        return null;
    }

    private async Task<RolloutRecord> DecideAsync(CancellationToken cancellation)
    {
        int timeout = context.Plan.Times.SampleTimeout;
        long started = context.Clock.GetTimestamp();
        while (true)
        {
            bool isFinal = context.Clock.GetElapsedTime(started).TotalSeconds >= timeout;
            if (await EvaluateAsync(isFinal, cancellation).ConfigureAwait(false) is { } rejected)
                return rejected;
            bool hasPassed = GateRules.Outcome(_results) == GateOutcome.Passed;
            string missing = string.Join(
                " ",
                _results
                    .Where(result => result.Outcome != GateOutcome.Passed)
                    .Select(result => result.Node is null ? result.Message : $"{result.Node}: {result.Message}")
                    .Distinct()
            );
            if (hasPassed || isFinal)
            {
                context.Reporter.Judged(context.Record, _results);
                return hasPassed
                    ? context.Advance()
                    : context.Record.Pause(
                        _results.Any(result => result.Outcome == GateOutcome.Inconclusive && result.Value > result.Limit)
                            ? $"The gates were inconclusive after {timeout} s. {missing}"
                            : $"The gates had too little data after {timeout} s. {missing}{SelectionHint}"
                    );
            }
            context.Reporter.Waiting($"Collecting samples. {missing}");
            await _sampler.SleepAsync(isUrgent: true, cancellation).ConfigureAwait(false);
        }
    }

    // An approved change of statuses or memory would otherwise pause every later step again.
    private RolloutRecord AcceptChanges(RolloutRecord next)
    {
        if (context.Step.Kind == StepKind.Approval)
            return next;
        GateResult[] changes =
        [
            .. _results.Where(result =>
                result is { Outcome: GateOutcome.Inconclusive, Status: < 500 }
                || (result is { Outcome: GateOutcome.Inconclusive, Gate: GateRules.Memory } && result.Baseline > 0)
            ),
        ];
        if (changes.Length > 0)
            context.Reporter.Judged(
                context.Record,
                [
                    .. changes.Select(change =>
                        change with
                        {
                            Outcome = GateOutcome.Passed,
                            Message = change.Route is null
                                ? "The approval accepts this memory use for this rollout."
                                : $"The approval accepts {change.Route} {change.Status} for this rollout.",
                        }
                    ),
                ]
            );
        GatePolicy gates = changes.FirstOrDefault(change => change.Route is null) is { Value: { } used, Baseline: { } old }
            ? next.Gates with
            {
                MaxMemoryRatio = Math.Ceiling(ApprovedMemoryGrowth * used / old),
            }
            : next.Gates;
        return next with
        {
            Gates = gates.Accepting([
                .. changes.Select(change => StatusRule.Parse($"{change.Route} {change.Status}")).OfType<StatusRule>(),
            ]),
        };
    }

    private async Task<RolloutRecord?> EvaluateAsync(bool isFinal, CancellationToken cancellation)
    {
        _results = await _sampler.EvaluateAsync(isFinal, cancellation).ConfigureAwait(false);
        return _sampler.Reject(_results);
    }

    private async Task<GateResult> RunScriptAsync(int index, CancellationToken cancellation)
    {
        int timeout = context.Plan.Times.GateTimeout;
        string? failure;
        try
        {
            failure = await context
                .Actions.RunGateAsync(index, ScriptContext(), cancellation)
                .WaitAsync(TimeSpan.FromSeconds(timeout), context.Clock, cancellation)
                .ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            failure = $"It did not finish in {timeout} s.";
        }
        return new GateResult(
            $"Script {index + 1}",
            failure is null ? GateOutcome.Passed : GateOutcome.Failed,
            failure ?? "The script passed."
        );
    }

    private GateContext ScriptContext()
    {
        (RolloutRecord record, PlanStep step) = (context.Record, context.Step);
        RolloutMember[] members =
        [
            .. record.Members.IntersectBy(
                context.Targets.Where(context.IsHealthy).Select(link => link.Name),
                member => member.Name
            ),
        ];
        return new GateContext(
            record.Application,
            record.Version,
            $"{step.Gate}",
            record.Step + 1,
            [.. members.Select(member => member.Name)],
            [.. members.Select(member => member.Address)],
            step.Gate == GatePhase.BeforeSwitch ? 0 : step.Clients?.Percent ?? 100,
            record.Canary is { HeaderName: { } name, HeaderValue: { } value } ? new() { [name] = value } : []
        );
    }
}
