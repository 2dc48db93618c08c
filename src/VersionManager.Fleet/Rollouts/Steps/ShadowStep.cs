using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet.Rollouts;

/// <summary>Tests the version as a temporary shadow, while no member may run it for clients.</summary>
internal sealed class ShadowStep(StepContext context)
{
    public async Task<RolloutRecord> RunAsync(CancellationToken cancellation)
    {
        if (context.Plan.Approved == context.Record.Step)
            return context.Advance();
        string[] members = [.. context.Targets.Where(context.IsHealthy).Select(link => link.Name)];
        ShadowOutcome outcome =
            members.Length > 0
                ? await context.Actions.RunShadowAsync(members, cancellation).ConfigureAwait(false)
                : new(new GateResult(context.Plan.Shadow!.Gate, GateOutcome.Inconclusive, "None of its nodes is reachable."));
        GateResult result = outcome.Result;
        context.Reporter.Judged(context.Record, [result], outcome.Comparison);
        return result.Outcome switch
        {
            GateOutcome.Passed => context.Advance(),
            GateOutcome.Failed => context.Record.Abort($"Gate '{result.Gate}' failed: {result.Message}"),
            _ => context.Record.Pause($"Gate '{result.Gate}' is inconclusive: {result.Message}"),
        };
    }
}
