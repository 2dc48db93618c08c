using System.Collections.Concurrent;
using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet.Rollouts;

/// <summary>Collects the members' samples and evaluates the built-in gates.
/// A silent member delays no verdict of failure.</summary>
internal sealed class GateSampler
{
    private const int BaselineNodes = 20;
    private const int RequestsPerSecond = 200;
    private const int MaximalSuspicions = 50;

    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan SampleLifetime = TimeSpan.FromSeconds(5);

    private readonly StepContext _context;
    private readonly SiteTraffic _traffic;
    private readonly MemberLink[] _placed;
    private readonly Dictionary<MemberLink, Task> _requests;
    private readonly ConcurrentDictionary<MemberLink, (RolloutSample Sample, long Time)> _samples = [];
    private Dictionary<string, RolloutSample> _evaluated = [];

    public GateSampler(StepContext context)
    {
        _context = context;
        _traffic = new(context.Record.Gates, context.Plan.Times.SampleTimeout, context.Clock);
        IReadOnlyList<MemberLink> links = context.Session.Links;
        _placed =
        [
            .. links.IntersectBy(
                context.Record.Members.Where(member => member.Stage > MemberStage.Waiting).Select(member => member.Name),
                link => link.Name
            ),
        ];
        _requests = _placed
            .Concat(links.Except(_placed).Where(context.IsHealthy).Take(BaselineNodes))
            .ToDictionary(link => link, _ => Task.CompletedTask);
    }

    /// <summary>Waits between evaluations: briefly if the rollout waits for the result, and longer in a large fleet.</summary>
    public Task SleepAsync(bool isUrgent, CancellationToken cancellation) =>
        _context.Session.Changed.SleepAsync(
            TimeSpan.FromSeconds(Math.Max(isUrgent ? 0.1 : 0.25, (double)_requests.Count / RequestsPerSecond)),
            cancellation
        );

    public async Task<IReadOnlyList<GateResult>> EvaluateAsync(bool isFinal, CancellationToken cancellation)
    {
        MemberLink[] idle = [.. _requests.Keys.Where(link => _requests[link].IsCompleted && _context.IsHealthy(link))];
        foreach (MemberLink link in idle)
            _requests[link] = FetchAsync(link, cancellation);
        await Task.WhenAll(idle.Select(link => _requests[link]))
            .WaitAsync(ResponseTimeout, _context.Clock, cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();

        Dictionary<string, RolloutSample> samples = _samples
            .Where(entry => _context.IsHealthy(entry.Key) && _context.Clock.GetElapsedTime(entry.Value.Time) < SampleLifetime)
            .OrderBy(entry => entry.Key.Name, StringComparer.Ordinal)
            .ToDictionary(entry => entry.Key.Name, entry => entry.Value.Sample);
        _evaluated = samples;
        _traffic.Observe(samples);
        IReadOnlyList<GateResult> results = GateRules.Evaluate(_context.Record, samples, _context.Step.Nodes, isFinal);
        if (_context.Plan.FailureBudget > 0 && GateRules.Outcome(results) == GateOutcome.Failed)
            return [.. results, .. FailuresByNode(samples).Except(results)];
        string[] missing = [.. _placed.Where(_context.IsHealthy).Select(link => link.Name).Except(samples.Keys)];
        return missing.Length == 0
            ? results
            :
            [
                .. results,
                new GateResult("Nodes", GateOutcome.Inconclusive, $"There is no sample from {NodeNames.Of(missing)}."),
            ];
    }

    /// <summary>The passed gates if the results lack only requests that a quiet site will not send; else null.</summary>
    public IReadOnlyList<GateResult>? PassQuietSite(IReadOnlyList<GateResult> results, bool isFinal)
    {
        // A wave whose nodes are all down has no sample gate.
        GateResult? lack = results.FirstOrDefault(result =>
            result is { Gate: GateRules.Sample or GateRules.Errors, Outcome: GateOutcome.Inconclusive }
        );
        if (lack is null || lack.Sample >= _context.Record.Gates.MinimumSample || !_traffic.IsQuiet(isFinal))
            return null;
        if (_requests.Keys.Any(link => _context.IsHealthy(link) && !_evaluated.ContainsKey(link.Name)))
            return null;
        RolloutRecord relaxed = _context.Record with { Gates = _context.Record.Gates with { MinimumSample = 0 } };
        IReadOnlyList<GateResult> others = GateRules.Evaluate(relaxed, _evaluated, _context.Step.Nodes, isFinal: true);
        return GateRules.Outcome(others) == GateOutcome.Passed ? [.. others, SiteTraffic.Waive(lack)] : null;
    }

    /// <summary>What would speak against the version if the last evaluation had been the final one.</summary>
    public IReadOnlyList<GateResult> Suspicions()
    {
        // Gates name only the worst few routes. The others show once those are accepted, and one approval must cover all.
        List<GateResult> all = [];
        while (all.Count < MaximalSuspicions)
        {
            RolloutRecord record = _context.Record.Accept(Suspicion.Acceptable(all));
            GateResult[] more =
            [
                .. Suspicion
                    .Among(GateRules.Evaluate(record, _evaluated, _context.Step.Nodes, isFinal: true))
                    .ExceptBy(all.Select(Key), Key),
            ];
            if (more.Length == 0)
                break;
            all.AddRange(more);
        }
        return all;

        static (string, string?, int?) Key(GateResult result) => (result.Gate, result.Route, result.Status);
    }

    /// <summary>Reports failed gates, and returns the revision that follows from them; null if none failed.</summary>
    public RolloutRecord? Reject(IReadOnlyList<GateResult> results)
    {
        GateResult[] failed = [.. results.Where(result => result.Outcome == GateOutcome.Failed)];
        if (failed.Length == 0)
            return null;
        _context.Reporter.Judged(_context.Record, results);
        // The gates are then evaluated again without those members.
        return failed.Where(result => result.Node is not null).ToArray() is [_, ..] local
            ? _context.Record.Charge(local.Select(result => (result.Node!, result.Message)))
            : _context.Record.Abort(string.Join(" ", failed.Select(result => $"Gate '{result.Gate}' failed: {result.Message}")));
    }

    // One bad node can fail the merged sample, and the budget may allow for it.
    private IEnumerable<GateResult> FailuresByNode(Dictionary<string, RolloutSample> samples) =>
        from link in _placed
        let alone = samples.Where(entry => entry.Key == link.Name || entry.Value.Stage == MemberStage.Waiting).ToDictionary()
        from result in GateRules.Evaluate(_context.Record, alone)
        where result.Outcome == GateOutcome.Failed
        select result with
        {
            Node = link.Name,
        };

    private async Task FetchAsync(MemberLink link, CancellationToken cancellation)
    {
        try
        {
            _samples[link] = (await link.Node.SampleAsync(cancellation).ConfigureAwait(false), _context.Clock.GetTimestamp());
        }
        catch (Exception error) when (error is NodeException or ProblemException)
        {
            _samples.TryRemove(link, out _);
        }
    }
}
