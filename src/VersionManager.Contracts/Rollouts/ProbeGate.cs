using VersionManager.Contracts.Health;
using static System.FormattableString;

namespace VersionManager.Contracts.Rollouts;

/// <summary>Judges a version without measured requests by the failures and the duration of its health hook on one node.</summary>
internal static class ProbeGate
{
    private const int MinimumProbes = 5;
    private const int MinimumFailures = 5;
    private const double EvidenceToFail = 5;
    private const double SlackMilliseconds = 5;
    private const double WarmUpSeconds = 5;
    private const double UptimeWithoutHook = 2;

    public static GateResult Evaluate(GatePolicy policy, RolloutSample sample, VersionSample now)
    {
        if (now.Probes is not { } probes)
            return new(
                GateRules.Probes,
                now.UptimeSeconds >= UptimeWithoutHook || policy.MinimumSample == 0
                    ? GateOutcome.Skipped
                    : GateOutcome.Inconclusive,
                Invariant($"Only crashes were checked, for {now.UptimeSeconds:0} s: ")
                    + "the version has no health hook and no requests through the gateway."
            );

        RequestStatistics all = probes.Earlier.Plus(probes.Current);
        Observations? old = sample.Old?.Probes;
        var result = new GateResult(
            GateRules.Probes,
            all.Count == 0 ? GateOutcome.Skipped : GateOutcome.Passed,
            $"Without requests through the gateway, only the health hook was checked: {all.Errors} of {all.Count} runs failed.",
            all.ErrorPercent,
            Sample: all.Count
        );
        if (probes.Recent.Errors > 0)
        {
            Proportion baseline = old is null ? default : Proportion.OfErrors(old.Earlier.Plus(old.Current));
            bool isWorse = Proportion.OfErrors(all).EvidenceAbove(baseline, policy.MaxErrorIncrease / 100) >= EvidenceToFail;
            return isWorse && all.Errors >= MinimumFailures && !(sample.Old is { } other && HealthGate.IsInDoubt(other))
                ? result.Failed()
                : result.Inconclusive($"The gate needs {GateRules.RecentProbes} successes in a row.");
        }

        int needed = Math.Min(MinimumProbes, policy.MinimumSample);
        if (all.Count < needed || (needed > 0 && probes.Current.Count == 0))
            return result.Inconclusive($"The gate needs {needed} runs, and one in this step.");
        return sample.HasSameHook && all.Count > 0 && old?.Recent is { Count: > 0, Errors: 0 } recent
            ? CompareDurations(policy, result, probes.Recent.Latency, recent.Latency, now.UptimeSeconds)
            : result;
    }

    // Starting a process is noisy, but noise only adds time, so the fastest runs are the ones to compare.
    private static GateResult CompareDurations(
        GatePolicy policy,
        GateResult result,
        LatencyHistogram now,
        LatencyHistogram old,
        double uptime
    )
    {
        (double value, double baseline) = (now.Quantile(0) ?? 0, old.Quantile(0) ?? 0);
        double limit = policy.LatencyLimit(baseline, SlackMilliseconds);
        result = result with
        {
            Message = result.Message + Invariant($" It takes {value:0.#} ms, against {baseline:0.#} ms; limit {limit:0.#} ms."),
            Value = value,
            Baseline = baseline,
            Limit = limit,
        };
        if (value <= limit)
            return result;

        bool isClear =
            now.Count >= GateRules.RecentProbes && value > policy.LatencyLimit(old.Quantile(0.5) ?? 0, SlackMilliseconds);
        return isClear && uptime >= WarmUpSeconds
            ? result.Failed()
            : result.Inconclusive("It may be a cold start or a busy host.");
    }
}
