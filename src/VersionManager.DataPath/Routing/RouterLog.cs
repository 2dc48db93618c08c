using System.Net;
using VersionManager.DataPath.Peers;

namespace VersionManager.DataPath.Routing;

/// <summary>The router's log events; ids 2000 to 2099.</summary>
internal sealed partial class RouterLog(ILogger logger)
{
    private readonly ILogger _logger = logger;

    [LoggerMessage(
        2000,
        LogLevel.Information,
        "Routing on {Address}, uplink {Uplink}, overlay port {Port}, {Threads} event loops"
    )]
    public partial void Started(IPAddress address, string uplink, int port, int threads);

    [LoggerMessage(2001, LogLevel.Information, "Routing stopped")]
    public partial void Stopped();

    [LoggerMessage(2002, LogLevel.Information, "{Peer} is a {State} now")]
    public partial void PeerChanged(IPAddress peer, PeerState state);

    [LoggerMessage(2003, LogLevel.Error, "An event was lost to an internal error")]
    public partial void Defect(Exception error);

    [LoggerMessage(2004, LogLevel.Warning, "The kernel's sets were not updated")]
    public partial void SetsNotUpdated(Exception error);

    /// <summary>An unexpected EOF, a reset or a broken pipe usually means that an overloaded peer timed out. It
    /// retries.</summary>
    [LoggerMessage(2005, LogLevel.Warning, "Serving a connection from {Peer} for {Purpose} failed")]
    public partial void PeerStreamFailed(IPAddress peer, string purpose, Exception error);

    [LoggerMessage(2006, LogLevel.Debug, "Connection from {Peer} to port {Port} refused: {Status}")]
    public partial void Refused(IPAddress peer, int port, Contracts.Wire.StreamStatus status);

    [LoggerMessage(2007, LogLevel.Warning, "The known nodes were not saved")]
    public partial void PeersNotSaved(Exception error);

    /// <summary>If connecting timed out and the peer is up, look for <c>neighbor table overflow</c> in the kernel log. With over
    /// 1,024 neighbours, increase <c>net.ipv4.neigh.default.gc_thresh2</c> and <c>gc_thresh3</c>.</summary>
    [LoggerMessage(2008, LogLevel.Warning, "A guest's connection to {Peer} port {Port} is cut off: {Reason}")]
    public partial void CutOff(IPAddress peer, int port, string reason);

    /// <summary>Unless the peer closed the connection, the cause is its certificate (docs/reference/security.md).</summary>
    [LoggerMessage(2009, LogLevel.Warning, "Security: {Host} does not prove to be a node of this fleet: {Reason}")]
    public partial void NotProved(IPAddress host, string reason);

    [LoggerMessage(2010, LogLevel.Warning, "Clients over IPv6 are not served at port {Port}: {Reason}")]
    public partial void NotServedOverIp6(int port, string reason);

    [LoggerMessage(2011, LogLevel.Warning, "Guests do not receive each other's multicast and broadcast: {Uplink} carries none")]
    public partial void NoGroups(string uplink);

    [LoggerMessage(
        2012,
        LogLevel.Warning,
        "Guests do not reach managed ports of {Host} over IPv6: it does not say whether it is a node: {Reason}"
    )]
    public partial void NotFoundOut(IPAddress host, string reason);

    [LoggerMessage(
        2013,
        LogLevel.Warning,
        "This node knows {Count} others, which is the limit: guests do not reach further ones"
    )]
    public partial void PeersFull(int count);

    [LoggerMessage(2014, LogLevel.Warning, "After a pause, remote clients must retransmit. The kernel rejected BPF: {Reason}")]
    public partial void NoReplay(string reason);

    [LoggerMessage(2015, LogLevel.Warning, "{Explanation}")]
    public partial void AddressMismatch(string explanation);
}
