using VersionManager.Contracts.Control;

namespace VersionManager.ProxyService.Cutovers.Local;

/// <summary>The log events of cutovers.</summary>
internal static partial class CutoverLog
{
    [LoggerMessage(EventIds.CutoverPhase, LogLevel.Information, "Cutover {Id} of {Application} to {Version}: {Phase}")]
    public static partial void Phase(ILogger log, string id, string application, Version version, CutoverPhase phase);

    [LoggerMessage(
        EventIds.CutoverCommitted,
        LogLevel.Information,
        "Cutover {Id} of {Application} committed: {Version} is active"
    )]
    public static partial void Committed(ILogger log, string id, string application, Version version);

    [LoggerMessage(EventIds.CutoverAborted, LogLevel.Warning, "Cutover {Id} of {Application} aborted: {Reason}")]
    public static partial void Aborted(ILogger log, string id, string application, string reason);
}
