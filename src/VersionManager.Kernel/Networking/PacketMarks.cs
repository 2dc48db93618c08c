namespace VersionManager.Kernel.Networking;

/// <summary>The packet marks by which the node's rules, sockets and links know the daemon's packets.</summary>
internal static class PacketMarks
{
    /// <summary>On guests' packets that go to the daemon; "vm" 1. Only the daemon's routing rule matches it.</summary>
    public const int Divert = 0x766d0001;

    /// <summary>On packets from the daemon to guests; "vm" 2. They are not connection-tracked.</summary>
    public const int Proxy = 0x766d0002;

    /// <summary>On offloaded packets between a guest and a peer; "vm" 3. The flow cache repeats the rules' work for the next
    /// packets of the flow.</summary>
    public const int Carried = 0x766d0003;

    /// <summary>On packets from guests to other programs of their node, which the guests' releases name; "vm" 4.</summary>
    public const int ToHost = 0x766d0004;

    /// <summary>On guests' IPv6 packets that got their version's flow label after connection tracking; "vm" 5.</summary>
    public const int Labelled = 0x766d0005;

    /// <summary>On packets from a host's service to its own held port, during a handover; "vm" 6.</summary>
    public const int Admitted = 0x766d0006;

    /// <summary>On a client's SYN to a guest; "vm" 7. The flow cache carries that connection, and no other.</summary>
    public const int Client = 0x766d0007;

    /// <summary>On the connection of a client's first packet, while the host's input rules judge it; "vm" 8.</summary>
    public const int Screened = 0x766d0008;
}
