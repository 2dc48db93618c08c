using System.Net;
using VersionManager.DataPath.FlowCaching;

namespace VersionManager.DataPath.Fencing;

/// <summary>A client's TCP connection to a guest, before and after the node's address translation.</summary>
/// <param name="Client">The client's own address and port.</param>
/// <param name="Server">The address and port that the client connected to.</param>
/// <param name="TranslatedClient">The client's address and port as the guest sees them.</param>
/// <param name="Guest">The guest's private address and its port.</param>
internal sealed record ClientConnection(IPEndPoint Client, IPEndPoint Server, IPEndPoint TranslatedClient, IPEndPoint Guest)
{
    /// <summary>Its entry in the flow cache; null if connection tracking carries it.</summary>
    public CachedConnection? Cached { get; init; }

    /// <summary>What identifies it on the guest's link.</summary>
    public ConnectionKey Key => new(TranslatedClient, Guest.Port);

    /// <summary>A segment to the guest, as if from the client.</summary>
    public TcpSegment ToGuest(byte flags, uint sequence, uint acknowledgment = 0) =>
        new(TranslatedClient, Guest, flags, sequence, acknowledgment);
}

/// <summary>The other end of a guest's connection as the guest sees it, and the guest's port.</summary>
internal readonly record struct ConnectionKey(IPEndPoint Remote, int Port)
{
    /// <summary>The connection of a segment that the guest sent.</summary>
    public static ConnectionKey Of(TcpSegment fromGuest) => new(fromGuest.To, fromGuest.From.Port);
}
