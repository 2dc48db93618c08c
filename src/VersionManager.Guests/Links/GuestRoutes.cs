using System.Globalization;
using VersionManager.Contracts;
using VersionManager.Kernel.Networking;
using VersionManager.Kernel.Tools;

namespace VersionManager.Guests.Links;

/// <summary>
/// The routes of a guest in a network namespace: they lead to the networks that its node reaches. Where the node has no default
/// route, the guest has none either, so its kernel refuses at once what leads nowhere, as the node's does. With a default route
/// to the node, programs would wait for the node's refusals, of which Linux sends about one a second.
/// </summary>
internal sealed class GuestRoutes
{
    private const string Default = "default",
        // Routes lead by the daemon's address, and not straight onto the link: there each peer would be a neighbour of each
        // guest, and fill the kernel's neighbour table, which all namespaces share.
        ToNode = $"via {WellKnown.DaemonAddress} dev eth0";

    private readonly IReadOnlyDictionary<string, string> _hops;

    private GuestRoutes(IReadOnlyDictionary<string, string> hops, int mtu)
    {
        _hops = hops;
        Commands = string.Concat(
            hops.OrderBy(hop => hop.Key, StringComparer.Ordinal)
                .Select(hop => string.Create(CultureInfo.InvariantCulture, $"route replace {hop.Key} {hop.Value} mtu {mtu}\n"))
        );
    }

    /// <summary>The commands for <c>ip -batch</c> that give a guest these routes. The route to the daemon's address must be there
    /// already.</summary>
    public string Commands { get; }

    /// <summary>The routes that a guest needs.</summary>
    /// <param name="link">The guest's link.</param>
    /// <param name="node">The routes of the guest's node.</param>
    public static GuestRoutes Of(GuestLink link, IEnumerable<IpRoute> node)
    {
        Dictionary<string, string> hops = node.Where(route => route.IsUnicast && !route.IsToGuest)
            .Select(route => route.Dst!)
            .Distinct(StringComparer.Ordinal)
            .ToDictionary(network => network, _ => ToNode, StringComparer.Ordinal);
        if (hops.ContainsKey(Default))
            hops = new(StringComparer.Ordinal) { [Default] = $"via {link.Gateway} onlink dev eth0" };
        if (link.Network.PrefixLength < 32)
            hops[link.Network.Subnet.ToString()] = ToNode;
        hops[WellKnown.PredecessorAddress] = ToNode;
        if (link.LoopbackClients)
            hops[WellKnown.LoopbackSource] = hops[WellKnown.CounterpartSource] = ToNode;
        return new GuestRoutes(hops, link.SendingMtu);
    }

    /// <summary>Gives a guest that runs these routes, and takes away its others.</summary>
    /// <exception cref="ToolException"><c>ip</c> refused.</exception>
    public async Task ApplyAsync(ToolRunner tools, string networkNamespace, CancellationToken cancellation)
    {
        string[] present = await tools.AskIpAsync([IpRoute.MainQuery], networkNamespace, cancellation);
        IEnumerable<string> others = IpRoute
            .Parse(present.Single())
            .Where(route => route.IsUnicast && route.Dst != WellKnown.DaemonAddress && !_hops.ContainsKey(route.Dst!))
            .Select(route => $"route delete {route.Dst}\n");
        await tools.CheckAsync(
            "ip",
            ["-n", networkNamespace, "-batch", "-"],
            Commands + string.Concat(others),
            cancellation: cancellation
        );
    }
}
