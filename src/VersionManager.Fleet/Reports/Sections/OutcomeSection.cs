using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;
using VersionManager.Fleet.Events;

namespace VersionManager.Fleet.Reports;

/// <summary>How the rollout ended, why, and its key figures.</summary>
internal sealed class OutcomeSection : IReportSection
{
    public string Title => "Outcome";

    public Html Render(RolloutHistory history)
    {
        (string state, string tone) = history.State switch
        {
            RolloutState.Completed => ("Completed", "good"),
            RolloutState.RolledBack => ("Rolled back", "bad"),
            RolloutState.RollingBack => ("Rolling back", "bad"),
            _ => ($"{history.State}", "warn"),
        };
        string reason = history.Last.Message.Replace($"{state}: ", "", StringComparison.Ordinal);
        int exposed = history.Nodes.Count(node =>
            node.Events.Any(entry => entry.Kind is EventKind.Canary or EventKind.Promoted && entry.Version == history.Version)
        );
        GateResult[] gates = [.. history.Events.Select(entry => entry.Info.Gate).OfType<GateResult>()];
        int passed = gates.Count(gate => gate.Outcome == GateOutcome.Passed);
        string operators = string.Join(", ", history.Revisions.Select(entry => entry.Operator).OfType<string>().Distinct());
        return $"""
            <p class="verdict"><strong class="badge {tone}">{state}</strong> {reason}</p>
            <dl>
            {Fact("Duration", Figures.Duration(history.Period.Length))}
            {Fact("Nodes that gave it clients", $"{exposed} of {history.Record?.Members.Count ?? history.Nodes.Count}")}
            {Fact("Gates passed", $"{passed} of {gates.Count(gate => gate.Outcome != GateOutcome.Skipped)}")}
            {Fact("Operator", operators)}
            </dl>
            """;
    }

    private static Html Fact(string name, string value) => $"<div><dt>{name}</dt><dd>{value}</dd></div>";
}
