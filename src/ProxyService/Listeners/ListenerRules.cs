using System.Net;
using VersionManager.ProxyService.Traffic;

namespace VersionManager.ProxyService.Listeners;

/// <summary>Which of an application's listeners are open on the host.</summary>
internal enum ListenerScope
{
    /// <summary>The node's rules forward or hold the clients.</summary>
    None,

    /// <summary>Only its Unix sockets. The node's rules hold its TCP clients.</summary>
    Sockets,

    All,
}

/// <summary>What the node's rules must know of an application's listeners.</summary>
/// <param name="Scope">Which of them are open.</param>
/// <param name="MissingPorts">The ports whose clients the rules hold, because a listener could not be opened.</param>
internal sealed record ListenerState(ListenerScope Scope, int[] MissingPorts);

/// <summary>Decides when and where the host listens for an imported server.</summary>
internal static class ListenerRules
{
    /// <summary>Unlike a SYN, a queued connection has no timeout of its own.</summary>
    public static readonly TimeSpan LongestHold = TimeSpan.FromSeconds(127);

    /// <summary>Which listeners stay open while no version gets clients. A queued client can go only to an agent.</summary>
    /// <param name="handover">The application's handover; null for none.</param>
    /// <param name="hasForwardedGuest">Whether a guest that cannot use the listeners may get the clients.</param>
    /// <param name="held">How long clients have been waiting.</param>
    public static ListenerScope WhileHeld(Handover? handover, bool hasForwardedGuest, TimeSpan held)
    {
        if (handover is { InvolvesHost: true } || held > LongestHold)
            return ListenerScope.None;
        // In a restart, no agent would keep a listener open if the daemon died.
        if (handover is not null)
            return ListenerScope.Sockets;
        return hasForwardedGuest ? ListenerScope.None : ListenerScope.All;
    }

    /// <summary>The host's addresses for a port: the imported server's, unless the active version asks for others.</summary>
    /// <param name="inGuest">Where that version listens; empty if it does not listen yet.</param>
    /// <param name="imported">Where the imported server listened; null if that is unknown.</param>
    public static IPAddress[] AddressesOf(IPAddress[] inGuest, IPAddress[]? imported)
    {
        if (inGuest is [])
            return imported ?? [IPAddress.Any];
        if (imported is null or [])
            return inGuest;

        // Some recipes replace a list of addresses with 127.0.0.1, or with the wildcard.
        if (inGuest.All(IPAddress.IsLoopback) && imported.All(IPAddress.IsLoopback))
            return [.. imported.Union(inGuest.Except([IPAddress.IPv6Loopback]))];
        if (!inGuest.Contains(IPAddress.Any) || imported.All(IPAddress.IsLoopback))
            return inGuest;
        return inGuest.Contains(IPAddress.IPv6Any) ? imported : [.. imported.Except([IPAddress.IPv6Any])];
    }

    /// <summary>Where the server must listen in its guest, to get a listener's clients. One that listens only on loopback thus
    /// gets no client from the network, even before the host's listeners have followed it.</summary>
    public static IPEndPoint TargetOf(IPEndPoint listener, IPAddress node) =>
        new(IPAddress.IsLoopback(listener.Address) ? IPAddress.Loopback : node, listener.Port);

    /// <summary>The target of a listener, if a server with these addresses does not listen there; otherwise null.</summary>
    public static IPEndPoint? FindMissingTarget(IPEndPoint listener, IPAddress node, IPAddress[] inGuest)
    {
        IPEndPoint target = TargetOf(listener, node);
        return inGuest is [] || inGuest.Contains(IPAddress.Any) || inGuest.Contains(target.Address) ? null : target;
    }
}
