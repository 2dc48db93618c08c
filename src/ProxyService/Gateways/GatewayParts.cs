namespace VersionManager.ProxyService.Gateways;

/// <summary>What the operations of gateways work with.</summary>
/// <param name="Options">The options of gateways' processes.</param>
/// <param name="Starter">Starts processes.</param>
/// <param name="Store">The processes that run.</param>
/// <param name="Folders">The folders and sockets of gateways.</param>
/// <param name="Certificates">The certificates in use.</param>
/// <param name="Clock">The clock.</param>
/// <param name="Log">The log.</param>
internal sealed record GatewayParts(
    GatewayProcessOptions Options,
    GatewayStarter Starter,
    GatewayStore Store,
    GatewayFolders Folders,
    GatewayCertificates Certificates,
    TimeProvider Clock,
    ILogger<GatewayProcesses> Log
)
{
    /// <summary>How much is left of a time that began then. Where the clock was put back meanwhile, the whole time begins
    /// again.</summary>
    public TimeSpan Left(DateTimeOffset? began, TimeSpan time)
    {
        TimeSpan passed = Clock.GetUtcNow() - (began ?? DateTimeOffset.MaxValue);
        return passed <= TimeSpan.Zero ? time
            : passed < time ? time - passed
            : TimeSpan.Zero;
    }
}
