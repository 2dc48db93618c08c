using VersionManager.Contracts.Control;

namespace VersionManager.Fleet.Reports;

/// <summary>The data that is missing, so that nobody takes a partial report for a complete one.</summary>
internal sealed class GapSection : IReportSection
{
    public string Title => "Gaps";

    public Html? Render(RolloutHistory history) =>
        history.Failures.Concat(Gaps(history)).ToArray() is { Length: > 0 } gaps
            ? Html.Of($"""<ul class="warn">{gaps.Select(gap => Html.Of($"<li>{gap}</li>"))}</ul>""")
            : null;

    private static IEnumerable<string> Gaps(RolloutHistory history)
    {
        string[] absent =
        [
            .. (history.Record?.Members ?? [])
                .ExceptBy(history.Nodes.Select(node => node.Address), member => member.Address)
                .Select(member => member.Name),
        ];
        if (absent.Length > 0)
            yield return $"There is no data from these members: {NodeNames.Of(absent)}.";

        string[] restarted =
        [
            .. history.Nodes.Where(node => node.DaemonStarted > history.Period.Start).Select(node => node.Name),
        ];
        if (restarted.Length > 0)
            yield return $"The charts lack what was measured before the daemon restarted on {NodeNames.Of(restarted)}.";

        string[] expired = [.. history.Nodes.Where(HasLostAVersion).Select(node => node.Name).Except(restarted)];
        if (expired.Length > 0)
            yield return $"The measurements of {history.Version} have expired on {NodeNames.Of(expired)}.";
        if (history.Record is null)
            yield return "A later rollout has replaced the plan and the list of members. Only the nodes that were asked are shown.";

        bool HasLostAVersion(NodeHistory node) =>
            node.Events.Any(entry => entry.Kind == EventKind.Started && entry.Version == history.Version)
            && !node.Health.Any(health => health.Version == history.Version);
    }
}
