using VersionManager.Contracts.Rollouts;
using VersionManager.ProxyService.Health;
using VersionManager.ProxyService.Settings;

namespace VersionManager.ProxyService.Gates;

/// <summary>Applies a rollout's gates to a restart, with the previous process as the old version. It is pure.</summary>
internal sealed class RestartSample
{
    private const string Node = "this node";

    // Fewer requests may be an operator's own, which will not recur.
    private const int SteadyPerMinute = 10;

    private static readonly TimeSpan PageInterval = TimeSpan.FromSeconds(2);

    private readonly VersionHealth _before;
    private readonly SampleWindow _window;
    private readonly RolloutRecord _record;

    /// <summary>Starts the sample when the previous process has finished its last request.</summary>
    public RestartSample(GatePolicy policy, VersionHealth before, TimeSpan now)
    {
        Reading last = before.History.Latest with { At = now, Routes = before.Routes?.Latest ?? [] };
        var start = new ReadingPair(last, last);
        _before = before;
        _window = new SampleWindow("", 0, start, start) { EarlierRoutes = before.Routes?.Earlier ?? [] }.Advance(
            0,
            start,
            before.History,
            expectsRequests: true
        );
        // A restart cannot pause for an approval, so a quiet node gives the sample that it can.
        long perMinute = last.Requests.Count - before.History.Before(now - TimeSpan.FromMinutes(1)).Requests.Count;
        policy = policy with
        {
            MinimumSample = (int)Math.Min(policy.MinimumSample, perMinute < SteadyPerMinute ? 0 : perMinute / 2),
            MaxMemoryRatio = null,
        };
        _record = new("", "", 0, before.Key.Version, 0, RolloutState.Running, [new(Node, "", MemberStage.Promoted)], policy);
    }

    /// <summary>Has the previous process's responses to the node's own requests; null if it sends none.</summary>
    public PageWatch? Pages { get; init; }

    /// <summary>The outcome so far, and the messages of the gates that decide it. Suspicion counts as failure.</summary>
    public (GateOutcome Outcome, string Message) Judge(VersionHealth after, TimeSpan now, bool isFinal, Redactor secrets)
    {
        IReadOnlyList<PageSample>? pages = Pages?.Poll(PageInterval);
        var snapshot = new RolloutSnapshot(
            new RolloutSample("", 0, MemberStage.Promoted, ExpectsRequests: true, null, null)
            {
                // A restart cannot pause for an approval, and runs a release that has passed its rollout.
                Pages = pages?.Where(page => page.IsWorse || !page.IsRejected).ToArray(),
                AwaitsPages = Pages is not null && pages is null,
            },
            _record.Gates,
            _window,
            new(after, Crashes: 0, HasProbes: false),
            new(_before, Crashes: 0, HasProbes: false),
            now
        )
        {
            Secrets = secrets,
        };
        IReadOnlyList<GateResult> results = GateRules.Evaluate(
            _record,
            new Dictionary<string, RolloutSample> { [Node] = snapshot.OfStep() },
            null,
            isFinal
        );
        GateOutcome outcome = GateRules.Outcome(results);
        GateResult[] suspicions = Suspicion.Among(results);
        return outcome == GateOutcome.Inconclusive && suspicions.Length > 0 && (isFinal || Suspicion.IsUrgent(suspicions))
            ? (GateOutcome.Failed, Text(suspicions))
            : (outcome, Text(results.Where(result => result.Outcome == outcome)));

        static string Text(IEnumerable<GateResult> results) => string.Join(" ", results.Select(result => result.Message));
    }
}
