using VersionManager.Contracts.Health;
using static System.FormattableString;

namespace VersionManager.Contracts.Rollouts;

/// <summary>Compares latency quantiles, each by a binomial test on the requests that exceed its limit.</summary>
internal static class LatencyGate
{
    private const int MinimumRequests = 5;
    private const double WarmUpSeconds = 5;
    private const double LongWarmUpSeconds = 40;
    private const double SevereExcess = 2;
    private const double RecentEvidence = 4;
    private const double BrokenBaselinePercent = 20;

    // A busy host delays some requests, and a slow release delays even the fastest. The lower quartile tells them apart.
    private static readonly Check Quartile = new("lower quartile", 0.25, SlackMilliseconds: 1, Tolerance: 0.05);
    private static readonly Check Median = new("median", 0.5, SlackMilliseconds: 5, Tolerance: 0.1);
    private static readonly Check Tail = new("90th percentile", 0.9, SlackMilliseconds: 100, Tolerance: 0.05);
    private static readonly Check Outliers = new("99th percentile", 0.99, SlackMilliseconds: 900, Tolerance: 0.02);
    private static readonly Check[] Checks = [Median, Quartile, Tail, Outliers];

    public static GateResult Evaluate(GateComparison data)
    {
        if (WhyNotCompared(data) is { } why)
        {
            var skipped = new GateResult(GateRules.Latency, GateOutcome.Skipped, $"Latency was not compared: {why}.");
            bool awaitsBaseline = data is { IsUnderScrutiny: true, HasBaseline: false, Replaced.Count: > 0 };
            return data.HasSample && !awaitsBaseline ? skipped : skipped with { Outcome = GateOutcome.Inconclusive };
        }

        if (Checks.FirstOrDefault(check => Fails(check, data)) is { } failed)
            return Describe(failed, data, data.New.Current, data.Baseline).Failed();
        if (!data.HasSample)
            return Describe(Median, data, data.New.Current, data.Baseline) with { Outcome = GateOutcome.Inconclusive };

        // A cold start is forgiven once a whole sample after it is good.
        GateResult whole = Judge(data, data.New.Current, data.Baseline);
        return
            whole.Outcome != GateOutcome.Passed
            && data.New.Recent.Count >= Math.Max(MinimumRequests, data.Policy.MinimumSample)
            && data.New.Recent.Latency.Quantile(0.9) < whole.Value
            && Judge(data, Latest(data.New), data.Baseline) is { Outcome: GateOutcome.Passed } recent
            ? recent.Note("Earlier requests were slower, as after a cold start.")
            : whole;
    }

    /// <summary>Holds a step if one node is slower than both it was and the others are, which their sum would hide.</summary>
    public static GateResult? FindSlowNode(GateComparison data, RolloutSample node)
    {
        if (node is not { New.Requests: var now, Old.Requests.Earlier: var earlier })
            return null;
        RequestStatistics[] baselines = [AsMeasured(earlier), data.New.Current.Since(now.Current)];
        if (
            !baselines.All(old =>
                GateComparison.IsUsable(old) && Quartile.Evidence(Latest(now), old, data) >= data.EvidenceToFail / 2
            )
        )
            return null;
        return Describe(Quartile, data, now.Recent, AsMeasured(earlier))
            .Inconclusive("The other nodes are faster. It may be a busy host.");
    }

    private static string? WhyNotCompared(GateComparison data) =>
        data switch
        {
            { New.Current.Count: < MinimumRequests } => "the new version has too few requests",
            { HasBaseline: false, Replaced.Count: 0 } => "there is no old version",
            { HasBaseline: false } => "the old version has too few requests",
            { Baseline.ErrorPercent: > BrokenBaselinePercent } => "too many of the old version's requests fail",
            _ => null,
        };

    private static GateResult Judge(GateComparison data, RequestStatistics now, RequestStatistics old)
    {
        if (Checks.FirstOrDefault(check => Exceeds(check, old) && !IsUsualHere(check)) is { } slow)
            return Describe(slow, data, now, old)
                .Inconclusive(
                    data.IsConcurrent
                        ? "It may be a cold start or a busy host."
                        : "The old version has too few clients now to show whether the release or the host is slow."
                );

        // A load spike adds the same delay to both versions, which hides their ratio.
        GateResult result = Describe(Median, data, now, old);
        if (data.IsUnderScrutiny && GateComparison.IsUsable(data.History) && Exceeds(Quartile, AsMeasured(data.History)))
            return result.Inconclusive("Both versions are slower than before.");

        // The allowance for load is an estimate, and the load of the version's own start soon ends.
        return data.MayWait && Checks.Any(check => Exceeds(check, AsMeasured(old)) && !IsUsualHere(check))
            ? result.Inconclusive("The gate waits for the host's load to fall.")
            : result.Explain(Exceeds(Median, old) ? SlowNodeNote(data) : ToleranceNote(now, result.Limit ?? 0));

        bool Exceeds(Check check, RequestStatistics baseline) => check.Evidence(now, baseline, data) > 0;

        bool IsUsualHere(Check check) =>
            !data.IsUnderScrutiny && MayBeSlowerNode(data) && !Exceeds(check, AsMeasured(data.History));
    }

    // The latest requests have too few polls: sooner or later, slow ones would excuse a slow release.
    private static RequestStatistics Latest(Observations now) => now.Recent with { PollTimes = now.Current.PollTimes };

    // A baseline without an allowance for load. An estimate must not overrule a comparison over the same interval.
    private static RequestStatistics AsMeasured(RequestStatistics old) => old with { PollTimes = null };

    private static string SlowNodeNote(GateComparison data) =>
        Invariant($"That baseline is from other nodes; here the old version took {data.History.Latency.Quantile(0.5):0.##} ms.");

    private static string ToleranceNote(RequestStatistics now, double limit) =>
        Invariant($"Only {100 * now.Latency.CountAbove(limit) / now.Count:0} % of the requests exceed the limit, ")
        + Invariant($"and the gate allows {100 * (Median.Quantile + Median.Tolerance):0} %, ")
        + "because the median jumps between fast and slow routes.";

    private static bool Fails(Check check, GateComparison data)
    {
        // A runtime that compiles on first use slows some requests for a long time on a busy host, but not the fastest by much.
        bool isSevere =
            data.New.Recent.Latency.Quantile(Quartile.Quantile)
            > SevereExcess * Quartile.Limit(data.New.Recent, data.Baseline, data);
        double warmUp = (isSevere ? WarmUpSeconds : LongWarmUpSeconds) * (data.IsLocal ? 2 : 1);

        // Requests that take seconds would need minutes to fill the sample.
        return data.IsConcurrent
            && (check == Outliers || data.HasSample)
            && data.New.Seconds >= warmUp
            && check.Evidence(data.New.Current, data.Baseline, data) >= data.EvidenceToFail
            && Persists(check, data)
            && (!MayBeSlowerNode(data) || check.Evidence(data.New.Current, AsMeasured(data.History), data) > 0)
            && (data.IsSideBySide || !data.Replaced.Any(HealthGate.IsInDoubt));
    }

    // At a low request rate, the recent requests still include the cold start. They must not be the only evidence.
    private static bool Persists(Check check, GateComparison data)
    {
        RequestStatistics before = data.New.Current.Since(data.New.Recent);
        if (before.Count >= MinimumRequests)
            return check.Evidence(before, data.Baseline, data) > 0
                && check.Evidence(data.New.Recent, data.RecentBaseline, data) >= RecentEvidence;
        return data.New.Recent.Latency.Quantile(0.1) > check.Limit(data.New.Recent, data.RecentBaseline, data);
    }

    private static bool MayBeSlowerNode(GateComparison data) =>
        data is { IsConcurrent: true, IsSideBySide: false } && GateComparison.IsUsable(data.History);

    private static GateResult Describe(Check check, GateComparison data, RequestStatistics now, RequestStatistics old)
    {
        (double? value, double? baseline) = (now.Latency.Quantile(check.Quantile), old.Latency.Quantile(check.Quantile));
        double limit = check.Limit(now, old, data);
        double load = check.Load(now, old).Factor;
        string allowance = load > 1 ? Invariant($", which allows for a host that is {load:0.#} times slower") : "";
        return new(
            GateRules.Latency,
            GateOutcome.Passed,
            Invariant($"The {check.Name} latency of {now.Count} requests is {value:0.##} ms, ")
                + Invariant($"against {baseline:0.##} ms for {data.BaselineName}; limit {limit:0.##} ms{allowance}."),
            value,
            baseline,
            limit,
            now.Count
        );
    }

    /// <param name="Name">The quantile's name in messages.</param>
    /// <param name="Quantile">The quantile, 0 to 1.</param>
    /// <param name="SlackMilliseconds">An increase that is acceptable whatever the ratio.</param>
    /// <param name="Tolerance">The additional share of requests that may exceed the limit. Without it, a quantile in the gap
    /// between two kinds of request would jump from one to the other.</param>
    private sealed record Check(string Name, double Quantile, double SlackMilliseconds, double Tolerance)
    {
        public HostLoad Load(RequestStatistics now, RequestStatistics old) => HostLoad.Between(now, old, Quantile + Tolerance);

        // With n times the share of writes, an equal version has at most n times the share of slow requests.
        public double Limit(RequestStatistics now, RequestStatistics old, GateComparison data)
        {
            double baseline = old.Latency.Quantile(1 - ((1 - Quantile) / data.WriteExcess)) ?? 0;
            HostLoad load = Load(now, old);
            return data.Policy.LatencyLimit(baseline * load.Factor, SlackMilliseconds + load.Milliseconds);
        }

        public double Evidence(RequestStatistics now, RequestStatistics old, GateComparison data) =>
            new Proportion(now.Latency.CountAbove(Limit(now, old, data)), now.Count).EvidenceAbove(
                new Proportion((1 - Quantile) * old.Count, old.Count),
                Tolerance
            );
    }
}
