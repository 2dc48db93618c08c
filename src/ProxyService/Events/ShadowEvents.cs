using VersionManager.Contracts.Control;
using VersionManager.ProxyService.ShadowRecords;

namespace VersionManager.ProxyService.Events;

/// <summary>Describes the changes of shadows.</summary>
internal static class ShadowEvents
{
    /// <summary>The event of a change; null if it needs none.</summary>
    public static AppEventInfo? Of(ShadowRecord? before, ShadowRecord? after) =>
        (before, after) switch
        {
            ({ IsPreparing: true }, { Info.State: ShadowState.Running }) => Event(
                after,
                $"runs with a copy of the state of {after.Info.From}."
            ),
            ({ IsLive: true }, { KeepsFailure: true }) => Event(after, $"failed: {after.Info.Reason}", EventSeverity.Error),
            ({ NeedsCleanup: true }, { NeedsCleanup: false, Info.CleanupFailure: { } failure }) => Event(
                after,
                $"may have left something in {after.Info.From}, because its cleanup was abandoned: {failure}",
                EventSeverity.Error
            ),
            (not null, null) => Event(before, "was removed."),
            _ => null,
        };

    private static AppEventInfo Event(
        ShadowRecord shadow,
        string predicate,
        EventSeverity severity = EventSeverity.Information
    ) => new(EventKind.Shadow, shadow.Info.Application, shadow.Info.Version, $"The shadow of {shadow.Key} {predicate}", severity);
}
