namespace VersionManager.ProxyService.State;

/// <summary>The log events of state files.</summary>
internal static partial class StateLog
{
    [LoggerMessage(
        EventIds.StateNotSaved,
        LogLevel.Error,
        "{Path} could not be saved; the daemon continues from memory and tries again until it can: {Reason}"
    )]
    public static partial void NotSaved(ILogger log, string path, string reason);

    [LoggerMessage(EventIds.StateSaved, LogLevel.Information, "{Path} is saved now")]
    public static partial void Saved(ILogger log, string path);

    [LoggerMessage(
        EventIds.StateDamaged,
        LogLevel.Error,
        "{Path} is damaged, and the daemon starts without it: {Reason} The damaged file is kept as {Aside}"
    )]
    public static partial void Damaged(ILogger log, string path, string reason, string aside);
}
