using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;
using VersionManager.Fleet.Events;
using VersionManager.Fleet.Rollouts;

namespace VersionManager.Fleet.Reports;

/// <summary>The results of each step's gates, with their numbers.</summary>
internal sealed class GateSection : IReportSection
{
    public string Title => "Gates";

    public Html Render(RolloutHistory history)
    {
        Html[] steps =
        [
            .. history
                .Events.Select(entry => entry.Info)
                .Where(entry => entry.Gate is not null)
                .GroupBy(entry => entry.Step)
                .Select(step => Step(step, history)),
        ];
        if (steps.Length == 0)
            return $"""<p class="muted">These nodes have no gate results.</p>""";
        return $"""
            <table class="stacked"><thead><tr><th>Gate</th><th>Result</th><th class="number">New</th><th class="number">Old</th>
            <th class="number">Limit</th><th class="number">Sample</th><th>Details</th></tr></thead>{steps}</table>
            """;
    }

    private static Html Step(IGrouping<int?, AppEventInfo> step, RolloutHistory history)
    {
        string? purpose = history.Revisions.FirstOrDefault(entry => entry.Step == step.Key)?.Message;
        return $"""
            <tbody><tr><th colspan="7" scope="rowgroup" class="text">Step {step.Key + 1}. {purpose}</th></tr>
            {step.Select(entry => Row(entry.Gate!))}</tbody>
            """;
    }

    private static Html Row(GateResult gate)
    {
        string tone = gate.Outcome switch
        {
            GateOutcome.Passed => "good",
            GateOutcome.Skipped => "muted",
            GateOutcome.Failed => "bad",
            _ => "warn",
        };
        Func<double?, string> format = gate.Gate switch
        {
            GateRules.Errors or GateRules.Routes or GateRules.Probes or ShadowPlan.ComparisonGate => Figures.Percent,
            GateRules.Latency => Figures.Milliseconds,
            GateRules.Memory => megabytes => FormattableString.Invariant($"{megabytes:0} MB"),
            _ => Figures.Number,
        };
        return $"""
            <tr><td class="name">{gate.Gate}</td><td><span class="badge {tone}">{gate.Outcome}</span></td>
            {Number("New", format(gate.Value))}{Number("Old", format(gate.Baseline))}{Number("Limit", format(gate.Limit))}
            {Number("Sample", Figures.Number(gate.Sample > 0 ? gate.Sample : null))}
            <td class="text muted">{(gate.Node is null ? "" : $"{gate.Node}: ")}{gate.Message}</td></tr>
            """;
    }

    private static Html Number(string label, string value) => $"""<td class="number" data-label="{label}">{value}</td>""";
}
