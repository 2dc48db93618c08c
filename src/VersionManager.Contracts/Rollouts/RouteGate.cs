using VersionManager.Contracts.Health;

namespace VersionManager.Contracts.Rollouts;

/// <summary>Compares the statuses and body sizes of each route, on all nodes together and on each one.</summary>
internal static class RouteGate
{
    // A route is awaited until the requests so far would have had this many for it.
    private const double ExpectedRequests = 5;
    private const int Shown = 3;

    /// <summary>The worst changes, or one result that passes. There is none if no gateway counts by route.</summary>
    public static IEnumerable<GateResult> Evaluate(GateComparison data, IEnumerable<(string Node, RolloutSample Sample)> nodes)
    {
        if (data.Serving.All(sample => sample.New?.Routes is null) || data.Replaced.Count == 0)
            return [];

        List<GateResult> changes = [.. ChangesOn(data.Serving)];
        foreach ((string node, RolloutSample sample) in nodes.Where(_ => data.Serving.Count > 1))
            changes.AddRange(ChangesOn([sample]).Select(change => change with { Node = node }));

        // A change that only one node shows is reported for that node.
        GateResult[] worst =
        [
            .. changes
                .GroupBy(change => (change.Route, change.Status, change.Outcome))
                .Select(same => same.Count() == 2 ? same.Last() : same.First())
                .OrderByDescending(change => change.Outcome)
                .ThenByDescending(change => change.Sample)
                .DistinctBy(change => (change.Route, change.Status))
                .Take(Shown),
        ];
        return worst is [{ Outcome: not GateOutcome.Passed }, ..] ? worst : [Summarize(data), .. worst];

        IEnumerable<GateResult> ChangesOn(IReadOnlyCollection<RolloutSample> some) =>
            new RouteComparison(data, some).Changes().Concat(new BodyComparison(data, some).Changes());
    }

    private static GateResult Summarize(GateComparison data)
    {
        (RouteTable now, RouteTable old) = (data.NewRoutes, data.OldRoutes.Recent);
        string[] unseen =
        [
            .. old
                .Routes.Where(route => old.SuccessShareOf(route).Hits > 0 && !now[route].Any(row => row.IsFromClients))
                .Where(route => !old[route].Concat(now[route]).Any(data.Policy.Accepts))
                .OrderByDescending(route => old.SuccessShareOf(route).Hits),
        ];
        int compared = now.Routes.Count(route => data.OldRoutes.Total[route].Any());
        var result = new GateResult(
            GateRules.Routes,
            compared == 0 ? GateOutcome.Skipped : GateOutcome.Passed,
            $"The statuses of {compared} {(compared == 1 ? "route" : "routes")} were compared with the old version's."
                + (unseen.Length == 0 ? "" : $" Not requested yet: {GateResults.List(unseen)}."),
            Sample: now.Clients
        );
        return data.MayWait && unseen.Any(IsDue) ? result with { Outcome = GateOutcome.Inconclusive } : result;

        bool IsDue(string route) =>
            old.SuccessShareOf(route) is { Hits: > 1 } share
            && share.Rate * now.Successes < ExpectedRequests
            && !route.Contains(RouteCount.HashedFile, StringComparison.Ordinal);
    }
}
