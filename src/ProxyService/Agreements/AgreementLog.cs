namespace VersionManager.ProxyService.Agreements;

/// <summary>The log events of agreements between nodes.</summary>
internal static partial class AgreementLog
{
    [LoggerMessage(
        EventIds.ReadsAgreed,
        LogLevel.Information,
        "Reads of {Application} prefer {Version} from now on: it has every write of every node"
    )]
    public static partial void Agreed(ILogger log, string application, Version version);

    [LoggerMessage(
        EventIds.ReadsWaiting,
        LogLevel.Information,
        "Reads of {Application} prefer versions before {Version} until it has the writes of {Count} more nodes, such as {Node}"
    )]
    public static partial void Waiting(ILogger log, string application, Version version, int count, string node);

    [LoggerMessage(
        EventIds.ReadsPostponed,
        LogLevel.Warning,
        "Reads of {Application} still prefer an older version, since a newer one may lack writes: {Reason}"
    )]
    public static partial void Postponed(ILogger log, string application, string reason);
}
