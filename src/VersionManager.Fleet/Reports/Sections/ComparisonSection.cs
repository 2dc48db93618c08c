using VersionManager.Contracts.Comparisons;
using VersionManager.Fleet.Events;

namespace VersionManager.Fleet.Reports;

/// <summary>How a shadow's responses differed from the active version's.</summary>
internal sealed class ComparisonSection : IReportSection
{
    public string Title => "Comparison";

    // A step that was repeated has several results, and the last one decided.
    public Html? Render(RolloutHistory history) =>
        history.Events.Select(entry => entry.Info.Comparison).LastOrDefault(found => found is not null) is { } comparison
            ? Render(comparison)
            : null;

    public static Html Render(ComparisonSummary comparison)
    {
        string tone = comparison.Verdict switch
        {
            ComparisonVerdict.Same => "good",
            ComparisonVerdict.Different => "bad",
            _ => "warn",
        };
        return $"""
            <p class="verdict"><strong class="badge {tone}">{comparison.Verdict}</strong> {comparison.Reason}</p>
            <dl>
            {Fact("Compared", Figures.Number(comparison.Compared))}
            {Fact("Differing", Figures.Number(comparison.Differing))}
            {Fact("Skipped", Figures.Number(comparison.Skipped))}
            {Fact("In sync", comparison.InSync ? "Yes" : "No")}
            {Fact("Active, p50 / p99", Latency(comparison.ActiveLatency))}
            {Fact("Shadow, p50 / p99", Latency(comparison.ShadowLatency))}
            </dl>
            {Differences(comparison.Differences)}
            {Noise(comparison)}
            <p class="muted note">Compared for {Figures.Duration(comparison.Duration)} on {string.Join(
                ", ",
                comparison.Nodes
            )}.</p>
            """;
    }

    private static Html Differences(IReadOnlyList<ResponseDifference> differences) =>
        differences.Count == 0
            ? Html.Empty
            : Html.Of(
                $"""
                <h3>Differences</h3>
                <table class="stacked"><thead><tr><th>Example</th><th>Active</th><th>Shadow</th></tr></thead>
                {differences.Select(Difference)}</table>
                """
            );

    private static Html Difference(ResponseDifference found) =>
        $"""
            <tbody><tr><th colspan="3" scope="rowgroup" class="text"><code class="bad">{found.Field}</code> in {found.Route}
            <span class="muted">· {found.Count} {(found.Count == 1 ? "request" : "requests")}</span></th></tr>
            {found.Examples.Select(Example)}</tbody>
            """;

    private static Html Example(DifferenceExample example) =>
        $"""<tr><td class="name">{example.Request}</td>{Value("Active", example.Active)}{Value("Shadow", example.Shadow)}</tr>""";

    private static Html Value(string label, string? value) =>
        value is null
            ? Html.Of($"""<td class="name muted" data-label="{label}">absent</td>""")
            : Html.Of($"""<td class="name" data-label="{label}"><code>{value}</code></td>""");

    private static Html Noise(ComparisonSummary comparison)
    {
        Html[] items =
        [
            .. comparison.Noise.Select(noise =>
                Html.Of($"""<li><code>{noise.Field}</code> in {noise.Route} <span class="muted">· {noise.Reason}</span></li>""")
            ),
            .. (comparison.Ignore ?? []).Select(rule =>
                Html.Of($"""<li><code>{rule}</code> <span class="muted">· an ignore rule</span></li>""")
            ),
        ];
        return items.Length == 0 ? Html.Empty : Html.Of($"<h3>Not counted</h3><ul>{items}</ul>");
    }

    private static string Latency(LatencySummary? latency) =>
        latency is null ? "none" : $"{Figures.Number(latency.P50)} / {Figures.Number(latency.P99)} ms";

    private static Html Fact(string name, string value) => $"<div><dt>{name}</dt><dd>{value}</dd></div>";
}
