using VersionManager.Contracts.Health;
using static System.FormattableString;

namespace VersionManager.Contracts.Rollouts;

/// <summary>Finds the routes whose statuses have changed on some nodes, and decides who is to blame.</summary>
/// <remarks>Bad URLs add failures, but neither break URLs that worked nor remove other clients' successes. A rollback needs one
/// of those two signs, except as <see cref="RouteBaseline.ShouldWork"/> allows.</remarks>
internal sealed class RouteComparison(GateComparison data, IReadOnlyCollection<RolloutSample> nodes)
{
    public const double WeakEvidence = 3;
    public const double StrongEvidence = 7;

    // Pays for testing many routes on many nodes.
    public const double EvidenceForManyTests = 3;

    // Redirects and client errors vary with the clients.
    public const double ClientMargin = 0.05;

    // How much less often clients may use a route than before, relative to the others.
    private const double MixDrift = 0.2;

    // A rare route that has never failed is assumed to be as reliable as the others, for this many requests.
    private const double BorrowedRequests = 50;
    public const double SilentSeconds = 3;

    private readonly RouteTable _now = RouteTable.Of(nodes.Select(node => node.New), routes => routes.Current);
    private readonly RouteBaseline _fleet = data.OldRoutes;
    private readonly RouteBaseline _own = new(nodes);

    public IEnumerable<GateResult> Changes() =>
        _now
            .All.Where(row => !data.Policy.Accepts(row) && (row.Class > 2 || WasClosed(row.Route)))
            .GroupBy(row => (row.Route, row.Class, Group: GroupOf(row)))
            .Select(rows => Judge([.. rows]))
            .OfType<GateResult>();

    // The requests that are compared with each other. Known stands for all that should work.
    private UrlKind GroupOf(RouteCount row) => GroupOf(row, row.Class);

    private UrlKind GroupOf(RouteCount row, int statusClass) =>
        row.Kind is UrlKind.Known or UrlKind.HealthCheck && _fleet.ShouldWork(row) ? row.Kind
        : statusClass == 2 || (statusClass == 5 && _fleet.ShouldWork(row)) ? UrlKind.Known
        : UrlKind.Unknown;

    // More successes are no fault, unless the route used to redirect or to deny access.
    private bool WasClosed(string route) =>
        _fleet.Total[route].Any() && _fleet.Total[route].All(row => row.Class == 3 || row.Status is 401 or 403);

    private GateResult? Judge(RouteCount[] rows)
    {
        RouteCount example = rows.MaxBy(row => row.Count)!;
        (string route, int statusClass, UrlKind group) = (example.Route, example.Class, GroupOf(example));
        if (statusClass is 3 or 4 && !_fleet.Total[route].Any(row => row.Class < statusClass))
            return null;

        Proportion now = ShareIn(_now) with { Hits = rows.Sum(row => row.Count) };
        Proportion old = ShareIn(_fleet.Total) is { Trials: > 0 } same
            ? same
            : RouteTable.ShareOf(_fleet.Total[route], statusClass);

        // The old version may have begun to respond like this too, or always have on these nodes.
        foreach (RouteTable nearer in new[] { _own.Total, _fleet.Recent, _own.Recent, _fleet.Current, _own.Current })
        {
            if (ShareIn(nearer) is { Hits: > 0 } share && share.EvidenceAbove(old, 0) >= WeakEvidence)
                old = share;
        }

        double margin = Math.Max(data.Policy.MaxErrorIncrease / 100, statusClass == 5 ? 0 : ClientMargin);
        if (now.Rate <= old.Rate + margin)
            return null;
        bool isTotal = _now[route].All(row => row.Class == statusClass || row.Class >= 4 || IsCheck(row) != IsCheck(example));
        bool borrows = old.Trials == 0 || (isTotal && old.Hits == 0 && statusClass > 2);
        double evidence = now.EvidenceAbove(borrows ? WithOtherRoutes(old, statusClass) : old, margin);
        if (evidence < WeakEvidence)
            return null;

        var change = new Change(example, group, now, isTotal, evidence, Describe(example, now, old, margin));
        return statusClass == 5 ? JudgeServerErrors(change) : JudgeOtherStatus(change);

        Proportion ShareIn(RouteTable table) =>
            RouteTable.ShareOf(table[route].Where(row => GroupOf(row, statusClass) == group), statusClass);

        static bool IsCheck(RouteCount row) => row.Kind == UrlKind.HealthCheck;
    }

    private GateResult? JudgeServerErrors(Change change)
    {
        string route = change.Example.Route;

        // Each gateway knows only its own URLs, but a plain route that works on another node is the same URL.
        bool worksElsewhere =
            !change.Example.HasQuery
            && !route.Contains('{', StringComparison.Ordinal)
            && _fleet.Total[route].All(row => row.Class < 4);
        bool shouldWork =
            change.Group != UrlKind.Unknown
            || (change.IsTotal && (worksElsewhere || EvidenceOfLostSuccesses(change) >= StrongEvidence));
        if (!shouldWork || !_fleet.Total[route].Any())
        {
            // An operator has approved those of earlier steps.
            return nodes.Any(node => node.New?.Routes?.Recent.Any(row => row.Route == route && row.Class == 5) == true)
                ? Suspect(change, "These URLs are not known to work in the old version, so a client may be at fault.")
                : null;
        }
        if (IsClear(change))
            return Fail(change);
        return change.IsTotal
            ? change.Result.Inconclusive("The route has not succeeded yet.")
            : Suspect(change, "The difference may be chance.");
    }

    private GateResult? JudgeOtherStatus(Change change)
    {
        (string route, int status) = (change.Example.Route, change.Example.Status);
        string accept = $"If that is intended, use -AcceptStatus '{route} {status}'.";
        if (route.Contains(RouteCount.HashedFile, StringComparison.Ordinal))
        {
            const string why = "Pages of another version may ask for these files; see New-AppRelease -Asset.";
            return change.IsTotal ? Suspect(change, why) : change.Result.Note(why);
        }

        double lost = change.Example.Class == 2 ? 0 : EvidenceOfLostSuccesses(change);
        if (change.Group == UrlKind.Unknown && !change.IsTotal && lost < WeakEvidence)
            return change.Evidence < StrongEvidence
                ? null
                : change.Result.Note("These URLs are not known to work in the old version, and the route's others succeed.");

        // A page may have been deleted since the old version last served it.
        bool isMissing =
            status is 404 or 405
            && !route.Contains('{', StringComparison.Ordinal)
            && _fleet.Current[route].Any(row => row.Class < 4);
        bool isProven = change.Group != UrlKind.Unknown && (isMissing || lost >= StrongEvidence || IsSilent(change));

        // Credentials expire, and a rate limit may reject all clients because of one.
        return change.IsTotal && isProven && status is not (401 or 429) && IsClear(change)
            ? Fail(change).Note(accept)
            : Suspect(change, accept);
    }

    private double EvidenceOfLostSuccesses(Change change)
    {
        Proportion now = Share(_now);
        Proportion old = Share(_own.Recent.Successes > 0 ? _own.Recent : _fleet.Total);
        return now.Trials > 0 ? old.EvidenceAbove(now, MixDrift * old.Rate * (1 - old.Rate)) : 0;

        Proportion Share(RouteTable table) => new(Others(table[change.Example.Route], change), Others(table.All, change));
    }

    // Whether no request of any client has had a better response for a while.
    private bool IsSilent(Change change) =>
        change.Example.Class > 2
        && change.Group != UrlKind.HealthCheck
        && Others(_now.All, change) == 0
        && RouteTable.SuccessesOf(_own.Recent[change.Example.Route]) > 0
        && nodes.Any(node => node.New?.Routes?.Seconds >= SilentSeconds);

    private static long Others(IEnumerable<RouteCount> rows, Change change) =>
        RouteTable.SuccessesOf(rows.Where(row => row.Class != change.Example.Class));

    private Proportion WithOtherRoutes(Proportion old, int statusClass)
    {
        double usual = RouteTable.ShareOf(_fleet.Total.All.Where(row => row.IsFromClients), statusClass).Rate;
        return new(old.Hits + (usual * BorrowedRequests), old.Trials + BorrowedRequests);
    }

    private bool IsClear(Change change) =>
        change.Now.Hits >= data.ErrorsToFail && change.Evidence >= data.EvidenceToFail + EvidenceForManyTests;

    private GateResult Fail(Change change)
    {
        bool isSettled =
            change.Example.Class < 5
            || data.New.Earlier.Errors + data.New.Current.Errors - data.New.Recent.Errors >= data.ErrorsToFail;
        return data.FindSharedOutage(isSettled) is { } doubt ? change.Result.Inconclusive(doubt) : change.Result.Failed();
    }

    private GateResult? Suspect(Change change, string why) =>
        change.Evidence >= StrongEvidence || data.MayWait ? change.Result.Inconclusive(why) : null;

    private static GateResult Describe(RouteCount example, Proportion now, Proportion old, double margin)
    {
        string requests = example.Kind == UrlKind.HealthCheck ? "health checks" : "requests";
        string what =
            example.Status == RouteCount.Broken ? "failed" : $"{(example.Class == 5 ? "failed with" : "got")} {example.Status}";
        string baseline =
            old.Trials > 0
                ? Invariant($"against {old.Hits} of {old.Trials} for the old version")
                : "and the old version had none";
        return new(
            GateRules.Routes,
            GateOutcome.Passed,
            Invariant($"{example.Route}: {now.Hits} of {now.Trials} {requests} {what}, {baseline}."),
            100 * now.Rate,
            old.Trials > 0 ? 100 * old.Rate : null,
            Math.Min(100, 100 * (old.Rate + margin)),
            (long)now.Trials
        )
        {
            Route = example.Route,
            Status = example.Status,
        };
    }

    /// <param name="Example">The most frequent of the changed responses.</param>
    /// <param name="Group">The requests that were compared.</param>
    /// <param name="Now">The changed responses among those.</param>
    /// <param name="IsTotal">Whether the route has had no other successful response.</param>
    /// <param name="Evidence">The log-likelihood ratio against the limit.</param>
    /// <param name="Result">Its description.</param>
    private sealed record Change(
        RouteCount Example,
        UrlKind Group,
        Proportion Now,
        bool IsTotal,
        double Evidence,
        GateResult Result
    );
}
