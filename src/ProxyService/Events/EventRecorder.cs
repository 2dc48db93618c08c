using System.Diagnostics.CodeAnalysis;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Rollouts;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Events;

/// <summary>The way into the journal: redacts secrets, bounds and escapes text, and links events to their rollout.</summary>
internal sealed class EventRecorder(EventJournal journal, SettingStore settings, RolloutTable rollouts, VersionTable versions)
{
    public void Record(AppEventInfo entry)
    {
        Redactor secrets = entry.Application is null ? Redactor.None : settings.RedactorOf(entry.Application);
        journal.Add(
            entry with
            {
                Message = Line(secrets.Redact(entry.Message)),
                Operator = Line(entry.Operator),
                Rollout = entry.Rollout ?? RolloutOf(entry),
                Gate = entry.Gate is { } gate
                    ? gate with
                    {
                        Gate = Line(secrets.Redact(gate.Gate)),
                        Message = Line(secrets.Redact(gate.Message)),
                        Node = Line(gate.Node),
                        Route = Line(secrets.Redact(gate.Route)),
                    }
                    : null,
                Comparison = entry.Comparison?.Abridge(text => Line(secrets.Redact(text))),
            }
        );
    }

    private string? RolloutOf(AppEventInfo entry)
    {
        if (entry.Application is null)
            return null;
        if (versions.View.TrafficOf(entry.Application).Rollout is { } hold)
            return hold.Id;
        if (rollouts.Find(entry.Application) is not { } record)
            return null;
        // The withdrawal that follows a rollback outlasts both the hold and the open record.
        bool isCleanup =
            record.IsAborted
            && entry.Kind is EventKind.Tombstone or EventKind.Stopped
            && entry.Version == record.Version
            && versions.View.StateOf(new(record.Application, record.Version)).Turn == record.Publication + 1;
        return record.IsOpen || isCleanup ? record.Id : null;
    }

    [return: NotNullIfNotNull(nameof(text))]
    private static string? Line(string? text) => text is null ? null : PrintableText.Of(text.Trim().ReplaceLineEndings(" "));
}
