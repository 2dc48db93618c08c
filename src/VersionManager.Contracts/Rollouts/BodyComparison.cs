using VersionManager.Contracts.Health;
using static System.FormattableString;

namespace VersionManager.Contracts.Rollouts;

/// <summary>Finds the routes whose successful responses have lost their content on some nodes.</summary>
internal sealed class BodyComparison(GateComparison data, IReadOnlyCollection<RolloutSample> nodes)
{
    // A body is nearly empty if it is this many buckets below the old version's: less than an eighth of their size.
    private const int Gap = 4;

    // Small bodies are often valid, such as the result of a search that finds nothing.
    private const double NearlyEmptyMargin = 0.25;

    // Where the old version has both small and large bodies, their mix varies with the clients.
    private const double MixDrift = 1.5;

    private readonly RouteTable _now = RouteTable.Of(nodes.Select(node => node.New), routes => routes.Current);
    private readonly RouteBaseline _fleet = data.OldRoutes;
    private readonly RouteBaseline _own = new(nodes);

    public IEnumerable<GateResult> Changes() =>
        _now
            .All.Where(row => row.Bodies is not null && !data.Policy.Accepts(row))
            .GroupBy(row => (row.Route, row.Status))
            .Select(rows =>
                Enumerable
                    .Range(0, BodySizes.Buckets - Gap)
                    .Select(bucket => Judge([.. rows], bucket))
                    .FirstOrDefault(change => change is not null)
            )
            .OfType<GateResult>();

    private GateResult? Judge(RouteCount[] rows, int bucket)
    {
        if (ShareUpTo(bucket, rows).Hits == 0)
            return null;
        (string route, int status) = (rows[0].Route, rows[0].Status);

        // Compression can shrink any page to a few bytes.
        bool wasCompressed = _fleet.Total[route].Any(row => row.Bodies?.Compressed is not null);
        Proportion now = ShareUpTo(bucket, rows, withCompressed: bucket == 0 || wasCompressed);
        Proportion old = OldShareUpTo(bucket == 0 ? 0 : bucket + Gap - 1, route);
        double margin = Math.Max(
            data.Policy.MaxErrorIncrease / 100,
            bucket == 0 ? RouteComparison.ClientMargin : NearlyEmptyMargin
        );
        margin = Math.Max(margin, RouteComparison.ClientMargin + (MixDrift * old.Rate * (1 - old.Rate)));
        if (old.Trials == 0 || now.Rate <= old.Rate + margin)
            return null;

        // A rare route has too few old responses for strong evidence, however many new ones are empty.
        bool isTotal = bucket == 0 && now.Hits == now.Trials && old.Hits == 0;
        double evidence = now.EvidenceAbove(old, margin);
        if (
            evidence
            < (
                data.MayWait || (isTotal && now.Hits >= data.ErrorsToFail)
                    ? RouteComparison.WeakEvidence
                    : RouteComparison.StrongEvidence
            )
        )
            return null;

        string size = bucket == 0 ? "an empty body" : Invariant($"a body of under {1 << bucket} bytes");
        string oldSize = bucket == 0 ? "" : Invariant($" under {1 << (bucket + Gap - 1)} bytes");
        var result = new GateResult(
            GateRules.Routes,
            GateOutcome.Inconclusive,
            Invariant($"{route}: {now.Hits} of {now.Trials} requests got {status} with {size}, ")
                + Invariant($"against {old.Hits} of {old.Trials}{oldSize} for the old version. ")
                + Invariant($"If that is intended, use -AcceptStatus '{route} {status}'."),
            100 * now.Rate,
            100 * old.Rate,
            100 * (old.Rate + margin),
            (long)now.Trials
        )
        {
            Route = route,
            Status = status,
        };
        bool isClear = now.Hits >= data.ErrorsToFail && evidence >= data.EvidenceToFail + RouteComparison.EvidenceForManyTests;
        // A write may well stop returning content, so an operator decides.
        bool isRead = route.StartsWith("GET ", StringComparison.Ordinal);
        return isRead && isTotal && isClear && HasLostContent(route) && data.FindSharedOutage(isSettled: true) is null
            ? result.Failed()
            : result;
    }

    // The data may have changed for the old version too, or differ on these nodes.
    private Proportion OldShareUpTo(int bucket, string route) =>
        new[] { _fleet.Total, _own.Total, _fleet.Recent, _own.Recent, _fleet.Current, _own.Current }
            .Select(table => ShareUpTo(bucket, table[route]))
            .Aggregate(
                (old, nearer) => nearer.Hits > 0 && nearer.EvidenceAbove(old, 0) >= RouteComparison.WeakEvidence ? nearer : old
            );

    // A client can ask for empty results, but cannot take other clients' content away.
    private bool HasLostContent(string route)
    {
        var old = new Proportion(WithContent(_own.Recent[route]), WithContent(_own.Recent.All));
        var now = new Proportion(WithContent(_now[route]), WithContent(_now.All));
        return now.Trials > 0
            ? old.EvidenceAbove(now, old.Rate / 2) >= RouteComparison.StrongEvidence
            : old.Hits > 0 && nodes.Any(node => node.New?.Routes?.Seconds >= RouteComparison.SilentSeconds);

        static double WithContent(IEnumerable<RouteCount> rows)
        {
            Proportion empty = ShareUpTo(0, rows);
            return empty.Trials - empty.Hits;
        }
    }

    private static Proportion ShareUpTo(int bucket, IEnumerable<RouteCount> rows, bool withCompressed = true)
    {
        (double hits, double trials) = (0, 0);
        foreach (RouteCount row in rows)
        {
            Add(row.Bodies?.Plain, canHit: true);
            Add(row.Bodies?.Compressed, withCompressed);
        }
        return new(hits, trials);

        void Add(IReadOnlyList<long>? counts, bool canHit)
        {
            for (int i = 0; i < counts?.Count; i++)
                (hits, trials) = (hits + (canHit && i <= bucket ? counts[i] : 0), trials + counts[i]);
        }
    }
}
