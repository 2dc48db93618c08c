using VersionManager.Contracts.Health;

namespace VersionManager.Contracts.Rollouts;

/// <summary>Compares the responses to a node's own requests, which need no clients.</summary>
internal static class PageGate
{
    private const int RepeatsToFail = 3;
    private const double SecondsToFail = 3;

    // A server without a health hook may respond with 503 until it has started.
    private const double StartupSeconds = 20;

    /// <summary>Null if the node does not ask the versions.</summary>
    /// <param name="policy">The limits.</param>
    /// <param name="sample">A node's sample.</param>
    /// <param name="hasClients">Whether other gates can judge clients' requests to the new version, on any node.</param>
    public static GateResult? Evaluate(GatePolicy policy, RolloutSample sample, bool hasClients = false)
    {
        if (sample.AwaitsPages)
            return Result(GateOutcome.Inconclusive, "The node is still waiting for the responses to its own requests.");
        if (sample.Pages is null)
            return null;
        PageSample[] pages = [.. sample.Pages.Where(page => !policy.Accepts(new(RouteOf(page), page.New, UrlKind.Known, 1)))];
        if (pages.Where(page => page.IsWorse).Select(Judge).MaxBy(result => result.Outcome) is { } worst)
            return worst;
        if (Array.Find(pages, page => page is { Before: < 500, New: >= 500 }) is { } outage)
            return Result(GateOutcome.Inconclusive, $"{Describe(outage)} It worked at the start of the rollout.");
        if (pages.Any(ReachedApplication))
            return Result(GateOutcome.Passed, string.Join(" ", pages.Select(Describe))) with { Sample = pages.Length };
        // One accepted status is enough: a server that rejects a host name does so for every path.
        bool hasNoEvidence = !hasClients && sample.New?.Probes is null && pages.Length == sample.Pages.Count;
        if (hasNoEvidence && Array.Find(pages, page => page.IsRejected) is { } rejected)
            return Unexamined(rejected);
        string why = sample.Pages is [] ? "No port responds to HTTP in both versions." : "Nothing shows that either works.";
        return Result(GateOutcome.Skipped, string.Join(" ", sample.Pages.Select(Describe).Append(why)));
    }

    // With the other statuses, a server rejects the node's address or its Host header.
    private static bool ReachedApplication(PageSample page) => page.New is < 400 or 401 or 404;

    private static GateResult Judge(PageSample page)
    {
        GateResult result = Result(GateOutcome.Inconclusive, Describe(page)) with { Sample = page.Repeats };
        if (page.Repeats < RepeatsToFail)
            return result;
        result = result with { Route = RouteOf(page), Status = page.New };
        if (page.New is 401 or 403 || page.Seconds < (page.New == 503 ? StartupSeconds : SecondsToFail))
            return result;
        return result.Failed().Note($"If that is intended, use -AcceptStatus '{RouteOf(page)} {page.New}'.");
    }

    // With a route and a status, it is a suspicion: clients return to the old version, and an approval accepts it.
    private static GateResult Unexamined(PageSample page) =>
        Result(
            GateOutcome.Inconclusive,
            $"{Describe(page)} The site may reject the node's Host header, and no client or health hook shows that the new "
                + "version works. Give the application the setting SITE_HOST with its host name, or a health hook. "
                + $"To skip this check, use -AcceptStatus '{RouteOf(page)} {page.New}'."
        ) with
        {
            Route = RouteOf(page),
            Status = page.New,
        };

    private static string RouteOf(PageSample page) => $"GET {page.Path}";

    private static string Describe(PageSample page) =>
        page.New == page.Old
            ? $"{RouteOf(page)} got {Name(page.New)} from both versions."
            : $"{RouteOf(page)} got {Name(page.New)} from the new version, and {Name(page.Old)} from the old one.";

    private static string Name(int status) => status == RouteCount.Broken ? "no response" : $"{status}";

    private static GateResult Result(GateOutcome outcome, string message) => new(GateRules.Pages, outcome, message);
}
