using System.Net;
using System.Net.Sockets;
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

/// <summary>Decides when and where the host listens for an imported server.</summary>
internal static class ListenerRules
{
    /// <summary>Unlike a SYN, a queued connection has no timeout of its own.</summary>
    public static readonly TimeSpan LongestHold = TimeSpan.FromSeconds(127);

    private enum Reach
    {
        Loopback,
        SomeAddresses,
        AllAddresses,
    }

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
        // Forwarded clients could use all of these.
        if (imported is null)
            return inGuest is not [] && ReachOf(inGuest) == Reach.Loopback
                ? [IPAddress.Loopback, IPAddress.IPv6Loopback]
                : [IPAddress.Any, IPAddress.IPv6Any];
        if (inGuest is [] || imported is [])
            return [.. inGuest, .. imported];

        // A guest has only one of the host's addresses, so recipes replace a list of them with the wildcard.
        if (ReachOf(inGuest) == Reach.AllAddresses)
            return ReachOf(imported) == Reach.Loopback ? inGuest : imported;
        IPAddress[] ip4 = Array.FindAll(inGuest, address => address.AddressFamily == AddressFamily.InterNetwork);
        if (ReachOf(inGuest) == ReachOf(imported))
            return [.. imported.Union(ip4)];
        bool hadIp6 = imported.Contains(IPAddress.IPv6Any) || imported.Contains(IPAddress.IPv6Loopback);
        return hadIp6 && ip4.Contains(IPAddress.Loopback) ? [.. inGuest.Union([IPAddress.IPv6Loopback])] : inGuest;
    }

    /// <summary>Where the server must listen in its guest, to get a listener's clients. One that listens only on loopback thus
    /// gets no client from the network, even before the host's listeners have followed it.</summary>
    public static IPEndPoint TargetOf(IPEndPoint listener, IPAddress node) =>
        new(IPAddress.IsLoopback(listener.Address) ? IPAddress.Loopback : node, listener.Port);

    private static Reach ReachOf(IPAddress[] addresses)
    {
        if (addresses.Contains(IPAddress.Any))
            return Reach.AllAddresses;
        return addresses.All(IPAddress.IsLoopback) ? Reach.Loopback : Reach.SomeAddresses;
    }
}
