namespace VersionManager.ProxyService.Reconciling;

/// <summary>The log events of client traffic.</summary>
internal static partial class TrafficLog
{
    [LoggerMessage(EventIds.RoutesApplied, LogLevel.Debug, "Routes for {Guests} guests and {Ports} ports are applied")]
    public static partial void RoutesApplied(ILogger log, int guests, int ports);

    [LoggerMessage(EventIds.RoutesFailed, LogLevel.Error, "Routes could not be applied; they are tried again")]
    public static partial void RoutesFailed(ILogger log, Exception error);

    [LoggerMessage(EventIds.ClientsDisconnected, LogLevel.Information, "Reset {Connections} client connections of {Version}")]
    public static partial void ClientsDisconnected(ILogger log, string version, int connections);

    [LoggerMessage(EventIds.TrafficProblem, LogLevel.Warning, "{Application}: {Problem}")]
    public static partial void Problem(ILogger log, string application, string problem);

    [LoggerMessage(EventIds.TrafficCrashed, LogLevel.Error, "Unexpected error while managing the traffic of {Application}")]
    public static partial void Crashed(ILogger log, string application, Exception error);
}
