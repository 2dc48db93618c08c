using VersionManager.Contracts.Control;
using VersionManager.Contracts.Writes;

namespace VersionManager.ProxyService.Events;

/// <summary>Describes repairs. A hook's output may quote clients' data, so it is left out.</summary>
internal static class RepairEvents
{
    /// <summary>The event of a repair request; null if it ran nothing.</summary>
    public static AppEventInfo? Of(string? application, Version? version, RepairRequest request, RepairResult result)
    {
        if (result is { Repaired: 0, Failure: null })
            return null;
        string hook = request.Command is null ? "the repair hook of" : "a command in",
            gaps = result.Gaps.Count == 0 ? "" : $" Accepted gaps: {string.Join(", ", result.Gaps.Select(gap => gap.Kind))}.";
        return new AppEventInfo(
            EventKind.Repair,
            application,
            version,
            $"Repaired {result.Repaired} of {result.Repaired + result.Remaining} writes of {application} {version} with {hook} "
                + $"{result.HookVersion}{(result.Failure is null ? "" : "; the next one failed")}.{gaps}",
            result.Failure is null ? EventSeverity.Information : EventSeverity.Error
        );
    }
}
