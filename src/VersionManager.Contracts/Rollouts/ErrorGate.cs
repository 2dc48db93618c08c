using VersionManager.Contracts.Health;
using static System.FormattableString;

namespace VersionManager.Contracts.Rollouts;

/// <summary>Compares error rates.</summary>
internal static class ErrorGate
{
    private const double StrongEvidence = 7;

    // An early pass must rule out this many additional errors per minimum sample: 4 percentage points by default.
    private const double ResolvedErrors = 2;

    // An old version without requests is assumed to fail no more often than this.
    private const double UnknownRate = 0.2;
    private const double OutageRate = 0.5;

    public static GateResult Evaluate(GateComparison data)
    {
        // The windows of a node's guard can reach into earlier steps.
        RouteTable routes = data.IsLocal
            ? data.NewRoutes
            : RouteTable.Of(data.Serving.Select(node => node.New), all => all.Recent);
        RouteCount[] failures = [.. routes.All.Where(row => row.Class == 5)];
        var now = Proportion.OfErrors(data.New.Current);
        double excused = Math.Min(now.Hits, failures.Where(row => IsExcused(data, row)).Sum(row => row.Count));
        now = new(now.Hits - excused, now.Trials - excused);
        Proportion old = data.HasBaseline ? WithoutExcused(data, data.Baseline) : default;
        double margin = data.Policy.MaxErrorIncrease / 100;
        GateResult result = Describe(data, now, old, margin);
        if (excused > 0)
            result = result.Note(Invariant($"{excused} more were accepted, or are left to the {GateRules.Routes} gate."));

        if (IsClearlyWorse(now))
        {
            bool isSettled = IsClearlyWorse(Proportion.OfErrors(data.New.Current.Since(data.New.Recent)));
            return FindDoubt(data, now, isSettled) is { } doubt
                ? result.Inconclusive(doubt)
                : NameRoute(result, failures.Where(row => !IsExcused(data, row))).Failed();
        }

        if (!data.HasSample)
            return result.Inconclusive($"The gate needs {data.Policy.MinimumSample} requests.");
        if (now.Rate > old.Rate + (2 * old.StandardError) + margin)
            return result.Inconclusive("The difference may be chance.");
        if (now.Rate > Math.Max(OutageRate, margin))
            return result.Inconclusive("Both versions are failing.");

        // A baseline without errors is as good as it can be, however small it is.
        Proportion floor = old.Hits > 0 ? old : default;
        return
            data.IsUnderScrutiny
            && now.EvidenceAbove(floor, margin + (ResolvedErrors / data.Policy.MinimumSample)) > -StrongEvidence
            ? result.Inconclusive($"Rare errors need more requests, or {GateComparison.ScrutinySeconds} s.")
            : result.Explain("The old version's sample is small enough to explain the difference.");

        bool IsClearlyWorse(Proportion errors) =>
            errors.Hits >= data.ErrorsToFail
            && errors.EvidenceAbove(old, data is { HasBaseline: false, Replaced.Count: > 0 } ? margin + UnknownRate : margin)
                >= data.EvidenceToFail;
    }

    private static string? FindDoubt(GateComparison data, Proportion now, bool isSettled)
    {
        if (data.IsSideBySide)
            return null;
        if (
            WithoutExcused(data, data.Beside.Current).Rate >= now.Rate / 2
            || WithoutExcused(data, data.RecentBaseline).Rate >= now.Rate
        )
            return "The old version's latest requests fail too.";
        if (
            data.IsLocal
            && GateComparison.IsUsable(data.Beside.Current)
            && now.EvidenceAbove(Proportion.OfErrors(data.Beside.Current), 0) < StrongEvidence
        )
            return "The old version's requests have yet to show whether it fails too.";
        return data.FindSharedOutage(isSettled);
    }

    // Without any success of the old version, nothing tells bad URLs from a bad release.
    private static bool IsExcused(GateComparison data, RouteCount row) =>
        data.Policy.Accepts(row) || (data.OldRoutes.Total.Successes > 0 && !data.OldRoutes.ShouldWork(row));

    // Bad URLs in the baseline alone would raise the limit.
    private static Proportion WithoutExcused(GateComparison data, RequestStatistics old)
    {
        var all = Proportion.OfErrors(old);
        if (all.Hits == 0)
            return all;
        RouteCount[] failures =
        [
            .. (data.IsConcurrent ? data.OldRoutes.Current : data.OldRoutes.Recent).All.Where(row => row.Class == 5),
        ];
        double excused =
            all.Hits
            * failures.Where(row => IsExcused(data, row)).Sum(row => row.Count)
            / Math.Max(1, failures.Sum(row => row.Count));
        return new(all.Hits - excused, all.Trials - excused);
    }

    private static GateResult NameRoute(GateResult result, IEnumerable<RouteCount> errors) =>
        errors.MaxBy(row => row.Count) is { } worst
            ? result.Note($"{worst.Route} failed most often.") with
            {
                Route = worst.Route,
            }
            : result;

    private static GateResult Describe(GateComparison data, Proportion now, Proportion old, double margin)
    {
        double limit = Math.Min(100, 100 * (old.Rate + margin));
        string baseline = data.HasBaseline
            ? Invariant($"against {100 * old.Rate:0.#} % for {data.BaselineName}")
            : "with no baseline";
        return new(
            GateRules.Errors,
            now.Trials == 0 ? GateOutcome.Skipped : GateOutcome.Passed,
            now.Trials == 0
                ? "The new version has completed no requests."
                : Invariant(
                    $"{now.Hits} of {now.Trials} requests failed ({100 * now.Rate:0.#} %), {baseline}; limit {limit:0.#} %."
                ),
            now.Trials > 0 ? 100 * now.Rate : null,
            data.HasBaseline ? 100 * old.Rate : null,
            limit,
            data.New.Current.Count
        );
    }
}
