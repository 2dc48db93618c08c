using System.Net;

namespace VersionManager.DataPath.Routing.Offload;

/// <summary>Offload's log events; ids 2100 to 2149.</summary>
internal sealed partial class OffloadLog(ILogger logger)
{
    private readonly ILogger _logger = logger;

    [LoggerMessage(2100, LogLevel.Information, "Traffic to {Peer} is offloaded to the kernel: {Count} version ports")]
    public partial void Agreed(IPAddress peer, int count);

    [LoggerMessage(2101, LogLevel.Information, "Traffic to {Peer} is no longer offloaded: {Why}")]
    public partial void Lost(IPAddress peer, string why);

    [LoggerMessage(2102, LogLevel.Debug, "No offload session with {Peer}: {Why}")]
    public partial void NotAgreed(IPAddress peer, string why);

    [LoggerMessage(2103, LogLevel.Information, "{Peer} subscribed")]
    public partial void Subscribed(IPAddress peer);

    [LoggerMessage(2104, LogLevel.Warning, "Version ports could not be assigned; traffic to them uses the relay")]
    public partial void PortsNotGiven(Exception error);

    [LoggerMessage(2105, LogLevel.Warning, "The kernel's counters were not read")]
    public partial void UsageNotRead(Exception error);

    [LoggerMessage(2106, LogLevel.Error, "The offload session with {Peer} failed with an internal error")]
    public partial void Defect(IPAddress peer, Exception error);

    [LoggerMessage(
        2107,
        LogLevel.Information,
        "Every offloaded packet passes through the node's rules, because there is no flow cache: {Why}"
    )]
    public partial void NoFlowCache(string why);

    [LoggerMessage(2108, LogLevel.Warning, "Version ports of {Peer} are unreachable; traffic to them uses the relay")]
    public partial void PortsBlocked(IPAddress peer);
}
