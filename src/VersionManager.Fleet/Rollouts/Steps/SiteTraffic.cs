using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet.Rollouts;

/// <summary>Decides whether a site has too few clients to fill a step's sample. It counts both versions on all sampled nodes,
/// so that an idle canary of a busy site does not pass.</summary>
internal sealed class SiteTraffic(GatePolicy policy, int sampleTimeout, TimeProvider clock)
{
    private const int MinimumSeconds = 5;
    private const int OverdueMilliseconds = 1000;

    private readonly Dictionary<string, long> _initial = [];
    private long _started = clock.GetTimestamp();
    private long _requests;
    private bool _awaitsResponse;

    public void Observe(IReadOnlyDictionary<string, RolloutSample> samples)
    {
        _requests = 0;
        foreach ((string node, RolloutSample sample) in samples)
        {
            long count = Count(sample.Old) + Count(sample.New);
            if (_initial.TryAdd(node, count))
                _started = clock.GetTimestamp();
            _requests += Math.Max(0, count - _initial[node]);
        }
        _awaitsResponse = samples.Values.Any(sample => sample.New?.Requests?.Waiting.CountAbove(OverdueMilliseconds) > 0);
    }

    /// <summary>Whether the whole site would not send one sample in time; after the timeout, one for each node.</summary>
    public bool IsQuiet(bool isFinal)
    {
        double seconds = clock.GetElapsedTime(_started).TotalSeconds;
        // Clients also fall silent when their requests hang.
        if (seconds < MinimumSeconds || _awaitsResponse)
            return false;
        double expected = _requests * sampleTimeout / seconds;
        return expected < policy.MinimumSample * (isFinal ? _initial.Count : 1);
    }

    /// <summary>The result that replaces one which only lacks requests.</summary>
    public static GateResult Waive(GateResult lack) =>
        lack with
        {
            Gate = GateRules.Sample,
            Outcome = GateOutcome.Skipped,
            Message =
                (lack.Sample == 0 ? "No client's request was compared" : "The site has too little traffic for a full comparison")
                + $", so the other gates decide. {lack.Message}",
        };

    private long Count(VersionSample? version) =>
        version?.Routes is { } routes ? policy.CountSample(routes.Recent) : version?.Requests?.Current.Count ?? 0;
}
