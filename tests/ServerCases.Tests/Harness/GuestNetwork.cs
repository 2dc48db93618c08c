using System.Net;
using VersionManager.TestNetwork;

namespace VersionManager.ServerCases.Harness;

/// <summary>A guest's network namespace. It has the node's address, and a link to one other version on that node.</summary>
public sealed class GuestNetwork : IDisposable
{
    public const string PredecessorAddress = "169.254.77.2";

    private GuestNetwork? _other;

    /// <param name="peers">The switch that connects this version's guests on all nodes.</param>
    /// <param name="address">The node's address.</param>
    /// <param name="hasLoopbackClients">Whether the other version reaches a server that listens only on loopback.</param>
    public GuestNetwork(TestSwitch peers, string address, bool hasLoopbackClients)
    {
        Namespace = peers.AddHost("guest", IPAddress.Parse(address));
        Namespace.Nft(
            $"""
            define own = {address}
            define otherwise = {(hasLoopbackClients ? "127.0.0.1" : address)}
            {File.ReadAllText(Checkout.OwnPath("Harness/guest-network.nft"))}
            """
        );
        Namespace.Run("sysctl", "-qw", "net.ipv4.conf.all.route_localnet=1", "net.netfilter.nf_conntrack_tcp_be_liberal=1");
    }

    public NetworkNamespace Namespace { get; }

    /// <summary>Lets the two guests reach each other, in place of those that they reached before.</summary>
    public void LinkTo(GuestNetwork other)
    {
        if (_other == other)
            return;
        Unlink();
        other.Unlink();
        // Without ARP, a packet is sent to the interface's own hardware address.
        const string Options = "address 02:00:00:00:00:01";
        Namespace.Ip($"link add other {Options} type veth peer name other {Options} netns {other.Namespace.Name}".Split(' '));
        foreach (GuestNetwork end in (GuestNetwork[])[this, other])
            Tool.Run(
                "ip",
                ["-n", end.Namespace.Name, "-batch", "-"],
                "link set other arp off up\nroute add 169.254.77.0/29 dev other\n"
            );
        (_other, other._other) = (other, this);
    }

    public void Dispose()
    {
        Unlink();
        Namespace.Dispose();
    }

    private void Unlink()
    {
        if (_other is null)
            return;
        Namespace.Ip("link", "delete", "other");
        _other._other = null;
        _other = null;
    }
}
