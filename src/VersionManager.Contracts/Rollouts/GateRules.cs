namespace VersionManager.Contracts.Rollouts;

/// <summary>Decides from nodes' samples whether a rollout may continue. docs/reference/health.md explains the rules.</summary>
public static class GateRules
{
    /// <summary>The gate that checks that the version runs and its health hook succeeds.</summary>
    public const string Health = "Health";

    /// <summary>The gate that counts crashes.</summary>
    public const string Restarts = "Restarts";

    /// <summary>The gate that compares error rates.</summary>
    public const string Errors = "Errors";

    /// <summary>The gate that compares the statuses and body sizes of each route.</summary>
    public const string Routes = "Routes";

    /// <summary>The gate that compares the responses to the nodes' own requests.</summary>
    public const string Pages = "Pages";

    /// <summary>The gate that waits for clients' requests.</summary>
    public const string Sample = "Sample";

    /// <summary>The gate that compares memory.</summary>
    public const string Memory = "Memory";

    /// <summary>The gate that compares latency.</summary>
    public const string Latency = "Latency";

    /// <summary>The gate that finds requests without a response.</summary>
    public const string Hangs = "Hangs";

    /// <summary>The gate that uses the health hook in place of requests.</summary>
    public const string Probes = "Probes";

    /// <summary>How many probes <see cref="Observations.Recent"/> should have.</summary>
    public const int RecentProbes = 10;

    /// <summary>Evaluates all gates. Call it as often as you like, until the outcome is not inconclusive.</summary>
    /// <param name="record">The rollout.</param>
    /// <param name="samples">The samples by node name. Members that still wait provide the baseline.</param>
    /// <param name="targets">The step's nodes, whose clients must provide the sample; null for all.</param>
    /// <param name="isFinal">Whether the caller waits no longer, so that only a real doubt is inconclusive.</param>
    public static IReadOnlyList<GateResult> Evaluate(
        RolloutRecord record,
        IReadOnlyDictionary<string, RolloutSample> samples,
        IReadOnlyCollection<string>? targets = null,
        bool isFinal = false
    )
    {
        (string Node, RolloutSample Sample)[] placed =
        [
            .. record
                .Members.Where(member => member.Stage > MemberStage.Waiting && samples.ContainsKey(member.Name))
                .Select(member => (member.Name, samples[member.Name])),
        ];
        if (placed.Length == 0)
            return [new(Health, GateOutcome.Inconclusive, "No node with the new version has sent a sample.")];

        var outdated = new GateResult(Health, GateOutcome.Inconclusive, "The node has not reached this step.");
        List<GateResult> results =
        [
            .. OnEachNode(sample => IsCurrent(sample) ? HealthGate.Evaluate(record.Gates, sample) : outdated),
        ];
        if (results.Count == 0)
            results.Add(DescribeHealth([.. placed.Select(node => node.Sample.New!)]));
        bool hasClients = placed.Any(node =>
            node.Sample.New?.Routes?.Recent.Any(row => row is { IsFromClients: true, Class: < 4 }) == true
        );
        results.AddRange(
            OnEachNode(sample => IsCurrent(sample) ? PageGate.Evaluate(record.Gates, sample, hasClients) : null)
                .OrderByDescending(result => result.Outcome)
                .Take(1)
        );

        RolloutSample[] current = [.. samples.Values.Where(IsCurrent)];
        var data = new GateComparison(record.Gates, current, isLocal: false) { IsFinal = isFinal };
        IEnumerable<GateResult> memory = OnEachNode(sample => IsCurrent(sample) ? MemoryGate.Evaluate(data, sample) : null)
            .OrderByDescending(result => result.Outcome)
            .ThenByDescending(result => result.Value)
            .Take(1);
        if (data.Serving.Count > 0)
        {
            (string Node, RolloutSample Sample)[] serving =
            [
                .. placed.Where(node => IsCurrent(node.Sample) && node.Sample.ExpectsRequests),
            ];
            if (SampleGate.Evaluate(record.Gates, [.. serving.Where(node => targets?.Contains(node.Node) != false)]) is { } lack)
                results.Add(lack);
            results.AddRange(
                OnEachNode(sample => IsCurrent(sample) && sample.ExpectsRequests ? LatencyGate.FindSlowNode(data, sample) : null)
                    .Take(1)
            );
            return [.. results, .. CompareRequests(data), .. RouteGate.Evaluate(data, serving), .. memory];
        }

        GateResult[] probes =
        [
            .. OnEachNode(sample =>
                IsCurrent(sample) && sample.New is { } now ? ProbeGate.Evaluate(record.Gates, sample, now) : null
            ),
        ];
        return
        [
            .. results,
            .. probes.OrderByDescending(result => result.Outcome).ThenBy(result => result.Sample).Take(1),
            .. memory,
        ];

        bool IsCurrent(RolloutSample sample) => sample.Id == record.Id && sample.Step == record.Step;

        IEnumerable<GateResult> OnEachNode(Func<RolloutSample, GateResult?> gate) =>
            placed.Select(node => gate(node.Sample) is { } result ? result with { Node = node.Node } : null).OfType<GateResult>();
    }

    /// <summary>The worst outcome.</summary>
    public static GateOutcome Outcome(IEnumerable<GateResult> results) =>
        results.Select(result => result.Outcome).DefaultIfEmpty(GateOutcome.Inconclusive).Max();

    /// <summary>The gate that fails so clearly that a node may act on its own sample; null if none does.</summary>
    public static GateResult? FindLocalFailure(GatePolicy policy, RolloutSample sample, bool withRoutes = true)
    {
        if (HealthGate.Evaluate(policy, sample) is { Outcome: GateOutcome.Failed } failed)
            return failed;
        if (PageGate.Evaluate(policy, sample) is { Outcome: GateOutcome.Failed } page)
            return page;
        var data = new GateComparison(policy, [sample], isLocal: true);
        IEnumerable<GateResult?> requests = sample.ExpectsRequests
            ? CompareRequests(data).Concat(withRoutes ? RouteGate.Evaluate(data, []) : [])
            : [];
        return requests.Append(MemoryGate.Evaluate(data, sample)).FirstOrDefault(result => result?.Outcome == GateOutcome.Failed);
    }

    private static IEnumerable<GateResult> CompareRequests(GateComparison data)
    {
        yield return ErrorGate.Evaluate(data);
        yield return LatencyGate.Evaluate(data);
        if (HangGate.Evaluate(data) is { } hangs)
            yield return hangs;
    }

    private static GateResult DescribeHealth(VersionSample[] versions)
    {
        int crashes = versions.Sum(version => version.Restarts);
        string nodes = versions.Length == 1 ? "1 node" : $"{versions.Length} nodes";
        string hook = versions.All(version => version.Probes is not null) ? "Its health hook succeeds." : "No health hook runs.";
        return new(Health, GateOutcome.Passed, $"The new version runs on {nodes}; crashes: {crashes}. {hook}", crashes);
    }
}
