namespace VersionManager.ProxyService.Shadows;

/// <summary>The log events of shadows.</summary>
internal static partial class ShadowLog
{
    [LoggerMessage(
        EventIds.ShadowNotRemoved,
        LogLevel.Warning,
        "The removal of the shadow of {Application} is retried: {Reason}"
    )]
    public static partial void RemovalFailed(ILogger log, string application, string reason);

    [LoggerMessage(EventIds.ShadowWatchFailed, LogLevel.Error, "Shadows could not be checked")]
    public static partial void WatchFailed(ILogger log, Exception error);
}
