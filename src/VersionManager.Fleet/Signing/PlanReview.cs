using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;

namespace VersionManager.Fleet.Signing;

/// <summary>Compares a cutover plan with its request before it is signed, because the node that made the plan may lie.</summary>
internal static class PlanReview
{
    /// <summary>What the plan does that neither the request nor the other nodes account for; null if nothing.</summary>
    /// <param name="request">What the operator asked for.</param>
    /// <param name="plan">The coordinating node's plan.</param>
    /// <param name="nodes">The traffic that each given node reports, by address.</param>
    public static string? FindFault(SwitchRequest request, SwitchPlan plan, IReadOnlyDictionary<string, TrafficInfo> nodes)
    {
        if (plan.To != request.Version)
            return "has another target version";
        if (request.CopyOnly && !plan.CopyOnly)
            return "switches in spite of -CopyOnly";
        if (plan.LosesData && !request.AcceptDataLoss)
            return "loses data without -AcceptDataLoss";
        if (plan.Accept?.Except(Consent.Of(request.Accept).With(Harm.Loss, request.AcceptDataLoss).Names).Any() == true)
            return "accepts a harm that -Accept does not name";
        if (plan.MaxPauseMilliseconds > request.MaxPauseMilliseconds)
            return "has a longer pause limit";
        if (plan.Excluded.Except(request.Exclude ?? []).FirstOrDefault(address => !IsOut(address)) is { } excluded)
            return $"excludes {excluded}, which -Exclude does not name";
        IEnumerable<string> current = nodes.Keys.Except(plan.Excluded).Except(request.Include ?? []);
        return
            plan.IsClustered && !Most(current.Select(address => nodes[address]), node => plan.Generation <= node.Generation + 1)
            ? "has a generation that most members have not reached"
            : null;

        // A member that missed a cutover closes by itself, before any other lists it as excluded.
        bool IsOut(string address) =>
            nodes.GetValueOrDefault(address) is { IsPaused: true } || Most(nodes.Values, node => node.Excluded.Contains(address));
    }

    private static bool Most(IEnumerable<TrafficInfo> nodes, Func<TrafficInfo, bool> agrees) =>
        nodes.Sum(node => agrees(node) ? 1 : -1) > 0;
}
