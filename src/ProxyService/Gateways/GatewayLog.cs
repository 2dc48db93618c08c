namespace VersionManager.ProxyService.Gateways;

/// <summary>What happens to gateways, as log events.</summary>
internal static partial class GatewayLog
{
    [LoggerMessage(
        EventIds.GatewayStarted,
        LogLevel.Information,
        "The gateway of {Application} runs as process {ProcessId} and listens on {Listen}"
    )]
    public static partial void Started(ILogger log, string application, int processId, string listen);

    [LoggerMessage(EventIds.GatewayAdopted, LogLevel.Information, "The gateway of {Application} taken over, process {ProcessId}")]
    public static partial void Adopted(ILogger log, string application, int processId);

    [LoggerMessage(
        EventIds.GatewayReplaced,
        LogLevel.Information,
        "The gateway of {Application}, process {Old}, is replaced by process {Next}"
    )]
    public static partial void Replaced(ILogger log, string application, int old, int next);

    [LoggerMessage(EventIds.GatewayEnded, LogLevel.Warning, "The gateway of {Application}, process {ProcessId}, has exited")]
    public static partial void Ended(ILogger log, string application, int processId);

    [LoggerMessage(
        EventIds.GatewayEnding,
        LogLevel.Information,
        "No version of {Application} has a gateway any more: stopping it"
    )]
    public static partial void Ending(ILogger log, string application);

    [LoggerMessage(EventIds.GatewayFailed, LogLevel.Error, "The gateway of {Application} does not run: {Reason}")]
    public static partial void Failed(ILogger log, string application, string reason);

    [LoggerMessage(
        EventIds.GatewayKilled,
        LogLevel.Warning,
        "The gateway of {Application}, process {ProcessId}, did not exit in time and is killed"
    )]
    public static partial void Killed(ILogger log, string application, int processId);

    [LoggerMessage(
        EventIds.GatewayNotEnded,
        LogLevel.Error,
        "Stopping the gateway of {Application}, process {ProcessId}, failed and will be retried"
    )]
    public static partial void NotEnded(ILogger log, string application, int processId, Exception error);

    [LoggerMessage(
        EventIds.GatewayNotFenced,
        LogLevel.Warning,
        "The gateway of {Application}, process {ProcessId}, did not confirm the fence in time"
    )]
    public static partial void NotFenced(ILogger log, string application, int processId);

    [LoggerMessage(EventIds.GatewayLogNotTrimmed, LogLevel.Warning, "The log {Path} could not be kept within its limit")]
    public static partial void NotTrimmed(ILogger log, string path, Exception error);

    [LoggerMessage(
        EventIds.CertificateLoaded,
        LogLevel.Information,
        "The gateway of {Application} gets the certificate {Thumbprint}, which expires at {Expires}"
    )]
    public static partial void CertificateLoaded(ILogger log, string application, string thumbprint, DateTimeOffset expires);

    [LoggerMessage(EventIds.CertificateRejected, LogLevel.Warning, "The certificate of {Application} is not reloaded: {Reason}")]
    public static partial void CertificateRejected(ILogger log, string application, string reason);

    [LoggerMessage(EventIds.CertificatesNotChecked, LogLevel.Error, "The certificate files could not be checked")]
    public static partial void CertificatesNotChecked(ILogger log, Exception error);

    [LoggerMessage(EventIds.AssetsNotUpdated, LogLevel.Warning, "The assets of releases could not be updated for the gateways")]
    public static partial void AssetsNotUpdated(ILogger log, Exception error);
}
