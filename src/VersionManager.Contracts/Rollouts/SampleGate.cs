namespace VersionManager.Contracts.Rollouts;

/// <summary>Checks that clients have used the new version on the step's own nodes.</summary>
internal static class SampleGate
{
    private const int MinimumPerNode = 5;

    /// <summary>Null if they have.</summary>
    public static GateResult? Evaluate(GatePolicy policy, IReadOnlyList<(string Node, RolloutSample Sample)> nodes)
    {
        long clients = nodes.Sum(node => ClientsOf(node.Sample));
        bool hasOthers = nodes.Any(node => node.Sample.New?.Routes?.Current.Any(row => !row.IsFromClients) == true);
        int perNode = Math.Min(MinimumPerNode, policy.MinimumSample);

        // A canary's few clients need not reach every node.
        string[] idle =
        [
            .. nodes
                .Where(node => node.Sample.Stage == MemberStage.Promoted)
                .Where(node =>
                    Math.Max(ClientsOf(node.Sample), policy.CountSample(node.Sample.New?.Routes?.Current ?? [])) < perNode
                )
                .Select(node => node.Node),
        ];
        if (nodes.Count == 0 || (clients >= policy.MinimumSample && idle.Length == 0))
            return null;

        string names = GateResults.List([.. nodes.Select(node => node.Node)]);
        string lack =
            clients < policy.MinimumSample
                ? $"Clients sent {clients} of {policy.MinimumSample} requests to {names}."
                : $"Clients sent fewer than {perNode} requests to {GateResults.List(idle)}.";
        string uncounted = hasOthers ? " Health checks and requests for bad URLs do not count." : "";
        return new(GateRules.Sample, GateOutcome.Inconclusive, lack + uncounted, Sample: clients);
    }

    private static long ClientsOf(RolloutSample sample) =>
        sample.New?.Routes?.ClientRequests ?? sample.New?.Requests.Current.Count ?? 0;
}
