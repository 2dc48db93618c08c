using System.Globalization;
using VersionManager.Contracts.Findings;

namespace VersionManager.ProxyService.Traffic;

/// <summary>The environment variables that describe a cutover to its hooks (docs/reference/cutover-hooks.md).</summary>
internal static class CutoverVariables
{
    /// <summary>The variables of the activate and deactivate hooks.</summary>
    public static Dictionary<string, string> OfRole(string phase, IEnumerable<string> members) =>
        new() { ["VM_PHASE"] = phase, ["VM_MEMBERS"] = string.Join(' ', members) };

    /// <summary>The variables of the follow hook on the node with the address <paramref name="self"/>.</summary>
    public static Dictionary<string, string> OfFollow(string phase, string self, TrafficRecord traffic, Version from, Version to)
    {
        IReadOnlyList<string> excluded = traffic.IsClustered ? traffic.Cluster.Excluded : [];
        string[] members = traffic.IsClustered ? Cluster.Sort(traffic.Cluster.Members.Append(self).Except(excluded)) : [self];
        return new(OfRole(phase, members))
        {
            ["VM_EXCLUDED"] = string.Join(' ', excluded),
            ["VM_DIRECTION"] = "reverse",
            ["VM_MIGRATE_FROM"] = from.ToString(),
            ["VM_MIGRATE_TO"] = to.ToString(),
        };
    }

    /// <summary>The variables of the other hooks. The outcome is null until the cutover has ended.</summary>
    public static Dictionary<string, string> Of(Cutover cutover, string phase, string? outcome)
    {
        var variables = new Dictionary<string, string>(OfRole(phase, cutover.Members))
        {
            ["VM_EXCLUDED"] = string.Join(' ', cutover.Excluded),
            ["VM_COORDINATOR"] = cutover.Coordinator,
            ["VM_CUTOVER_ID"] = cutover.Id,
            ["VM_DIRECTION"] = cutover.IsReverse ? "reverse" : "forward",
            ["VM_MIGRATE_FROM"] = cutover.From?.ToString() ?? "",
            ["VM_MIGRATE_TO"] = cutover.To.ToString(),
            ["VM_MAX_PAUSE_MS"] = cutover.MaxPauseMilliseconds.ToString(CultureInfo.InvariantCulture),
        };
        if (cutover.Accept is not null)
            variables["VM_ACCEPT"] = Consent.Of(cutover.Accept).ToString();
        if (outcome is not null)
            variables["VM_OUTCOME"] = outcome;
        return variables;
    }
}
