using System.Globalization;
using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Units;
using VersionManager.Kernel.Networking;
using VersionManager.Kernel.Tools;

namespace VersionManager.Guests.Links;

/// <summary>
/// A guest's link, seen from the node: a veth or tap named <c>vgS</c>. Behind it the guest has the host's own address; rules on
/// the node's end translate between that and the guest's private address, without state.
/// </summary>
/// <param name="Network">The node's place in its network.</param>
/// <param name="Slot">The guest's slot.</param>
/// <param name="NetworkNamespace">The guest's network namespace, as <c>ip netns</c> names it; null for a guest with a kernel of
/// its own.</param>
public sealed record GuestLink(NodeNetwork Network, int Slot, string? NetworkNamespace = null)
{
    /// <summary>
    /// By how much less a guest sends in one packet than the uplink takes, in bytes: the longest version header of a datagram. So
    /// a datagram that the guest does not fragment fits the uplink with its header, and is never fragmented on the wire.
    /// </summary>
    public const int HeaderReserve = Contracts.Wire.DatagramHeader.MaximalLength;

    /// <summary>The name of the node's end.</summary>
    public string Name => GuestLinkName.Of(Slot);

    /// <summary>The link's nft table, of family netdev.</summary>
    public string Table => TableOf(Slot);

    /// <summary>The guest's address on the node's side.</summary>
    public IPAddress PrivateAddress { get; } = Contracts.PrivateAddress.Of(Network.Address, Slot);

    /// <summary>The guest's IPv6 address on the node's side; null where the guest has none. The rules of links translate it from
    /// Linux 5.16 on, and User-mode Linux and shadows have no IPv6 here.</summary>
    public IPAddress? Ip6PrivateAddress =>
        Network.Ip6 is { } ip6 && NetworkNamespace is not null && !TranslatesAfterRouting && Shadow is null
            ? Contracts.Ip6PrivateAddress.Of(ip6.Address, Slot)
            : null;

    /// <summary>The MTU of both ends, in bytes: in a network namespace the uplink's, since clients may send that much, and the
    /// guest's routes have <see cref="SendingMtu"/>. The agent that configures a kernel of its own sets no routes with
    /// one.</summary>
    public int Mtu => NetworkNamespace is null ? SendingMtu : Network.Mtu;

    /// <summary>How much the guest may send in one packet, in bytes.</summary>
    public int SendingMtu => Network.Mtu - HeaderReserve;

    /// <summary>Where the guest reaches other programs of its node.</summary>
    internal HostPorts HostPorts { get; init; } = HostPorts.None;

    /// <summary>Whether the guest has <see cref="LoopbackRules"/>.</summary>
    internal bool LoopbackClients { get; init; }

    /// <summary>Whether only root may connect from the host to the guest's private address, which no input rule covers.</summary>
    internal bool IsOnlyForRoot { get; init; }

    /// <summary>What the imported unit could reach; null for all.</summary>
    internal AddressFilter? Addresses { get; init; }

    /// <summary>What a shadow may reach; null for a real version.</summary>
    internal ShadowFilter? Shadow { get; init; }

    /// <summary>Whether the link has an nft table of family ip too.</summary>
    internal bool HasIpTable => TranslatesAfterRouting || Shadow is not null;

    /// <summary>The settings of the guest's kernel.</summary>
    internal IReadOnlyDictionary<string, string> GuestSettings =>
        HostPorts.Settings.Concat(Ip6PrivateAddress is null ? [] : Ip6Link.GuestSettings).ToDictionary();

    /// <summary>Whether what goes to the guest is translated right after routing. Before Linux 5.16 there is no hook where
    /// packets leave an interface.</summary>
    internal bool TranslatesAfterRouting { get; init; } = Environment.OSVersion.Version < new Version(5, 16);

    /// <summary>The guest's hardware address. It is locally administered and derived from the slot, so it is the same at
    /// every boot.</summary>
    public string HardwareAddress => HardwareAddressOf("02:76:");

    /// <summary>The hardware address of the node's end, which the guest knows its IPv6 gateway by.</summary>
    internal string GatewayHardwareAddress => HardwareAddressOf("02:77:");

    /// <summary>Gives the node the daemon's address, which is the same for every guest. Again is no error.</summary>
    /// <exception cref="ToolException">A tool failed.</exception>
    public static Task PrepareNodeAsync(ToolRunner tools, CancellationToken cancellation) =>
        tools.CheckAsync("ip", ["addr", "replace", WellKnown.DaemonAddress + "/32", "dev", "lo"], cancellation: cancellation);

    /// <summary>Makes the network namespace, and a veth whose other end is <c>eth0</c> in it with the host's address.</summary>
    /// <exception cref="ToolException">A tool failed.</exception>
    public async Task CreateVethAsync(ToolRunner tools, CancellationToken cancellation)
    {
        string guestSide = $"name eth0 mtu {Mtu} address {HardwareAddress} netns {NetworkNamespace}";
        Task<string[]> node = tools.AskIpAsync([IpRoute.Query], networkNamespace: null, cancellation);
        await tools.CheckAsync(
            "ip",
            ["-batch", "-"],
            $"""
            netns add {NetworkNamespace}
            link add {Name} address {GatewayHardwareAddress} mtu {Mtu} type veth peer {guestSide}

            """,
            cancellation: cancellation
        );
        HostSettings.Copy(tools, NetworkNamespace!);
        Task guestEnd = tools.CheckAsync(
            "ip",
            ["-n", NetworkNamespace!, "-batch", "-"],
            $"""
            link set lo up
            link set eth0 addrgenmode none
            addr add {Network.Address}/{Network.PrefixLength} broadcast + dev eth0 noprefixroute
            link set eth0 up
            route add {WellKnown.DaemonAddress}/32 dev eth0 mtu {SendingMtu}
            {GuestRoutes.Of(this, IpRoute.Parse((await node).Single())).Commands}
            {HostPorts.Commands(Network.Address)}
            {Ip6Link.GuestCommands(this)}
            """,
            cancellation: cancellation
        );
        Task loopback = LoopbackClients ? LoopbackRules.ApplyAsync(this, tools, cancellation) : Task.CompletedTask;
        await Task.WhenAll(guestEnd, loopback, ConfigureAsync(tools, cancellation));
    }

    /// <summary>Makes a tap that <paramref name="user"/> may open; the guest's kernel configures the other end.</summary>
    /// <exception cref="ToolException">A tool failed.</exception>
    public async Task CreateTapAsync(ToolRunner tools, uint user, CancellationToken cancellation)
    {
        await tools.CheckAsync(
            "ip",
            ["-batch", "-"],
            $"""
            tuntap add {Name} mode tap vnet_hdr user {user.ToString(CultureInfo.InvariantCulture)}
            link set {Name} mtu {Mtu}

            """,
            cancellation: cancellation
        );
        await ConfigureAsync(tools, cancellation);
    }

    /// <summary>Removes the link and its rules; that there are none is no error.</summary>
    public static async Task RemoveAsync(ToolRunner tools, int slot, string? networkNamespace, CancellationToken cancellation)
    {
        // Rules before the device: nft cannot name a device that is gone.
        await tools.Nft.RunAsync(LinkRuleScript.None(TableOf(slot)), cancellation: cancellation);
        string place = networkNamespace is null ? "" : $"netns delete {networkNamespace}\n";
        await tools.RunAsync(
            "ip",
            ["-force", "-batch", "-"],
            $"link delete {GuestLinkName.Of(slot)}\n{place}",
            cancellation: cancellation
        );
    }

    /// <summary>Whether the node has the link's interface.</summary>
    internal bool IsIn(LinkListing listing) => listing.Interfaces.Any(known => known.Ifname == Name);

    /// <summary>What the node lacks of the link: each as operators know it.</summary>
    internal IEnumerable<string> FindDamage(LinkListing listing)
    {
        if (!listing.Interfaces.Any(known => known.Ifname == Name && known.Flags?.Contains("UP") == true))
            yield return $"the link {Name} being up";
        string address = PrivateAddress.ToString();
        if (!listing.Routes.Any(route => route.Dst == address && route.Dev == Name))
            yield return $"the route to {address} through {Name}";
        if (!listing.Neighbours.Any(known => known.Dst == address && known.Dev == Name && known.Lladdr == HardwareAddress))
            yield return $"the neighbour {address} of {Name}";
        if (Ip6PrivateAddress?.ToString() is { } ip6 && !listing.Ip6Routes.Any(route => route.Dst == ip6 && route.Dev == Name))
            yield return $"the route to {ip6} through {Name}";
        if (!listing.Tables.ContainsKey(Table))
            yield return $"the nft table 'netdev {Table}'";
    }

    /// <summary>The settings of the link that are not as they were set: each as operators know it.</summary>
    internal IEnumerable<string> FindChangedSettings(ToolRunner tools) =>
        tools.Inside(() =>
            Settings
                .Where(setting => SystemSettings.Read(setting.Key) != setting.Value)
                .Select(setting => $"the setting {setting.Key.Replace('/', '.')}={setting.Value}")
                .ToArray()
        );

    /// <summary>Gives the node what the link needs of it; what is there already stays.</summary>
    internal async Task ConfigureAsync(ToolRunner tools, CancellationToken cancellation)
    {
        // Rules and settings come before the link is up, so that no packet passes untranslated.
        await tools.Nft.CheckAsync(LinkRuleScript.Full(this), cancellation: cancellation);
        tools.Inside(() =>
        {
            foreach ((string key, string value) in Settings)
                SystemSettings.Write(key, value);
            return true;
        });
        // The route's source is not the host's address: the guest would drop packets from it as from itself.
        await tools.CheckAsync(
            "ip",
            ["-batch", "-"],
            $"""
            link set {Name} addrgenmode none
            link set {Name} up
            route replace {PrivateAddress} {Nexthop} dev {Name} src {WellKnown.DaemonAddress}
            neigh replace {PrivateAddress} lladdr {HardwareAddress} dev {Name} nud permanent
            {Ip6Link.NodeCommands(this)}
            """,
            cancellation: cancellation
        );
    }

    private string HardwareAddressOf(string prefix) =>
        prefix
        + string.Join(
            ':',
            Contracts
                .PrivateAddress.HardwareBaseOf(Network.Address, Slot)
                .GetAddressBytes()
                .Select(b => b.ToString("x2", CultureInfo.InvariantCulture))
        );

    private IEnumerable<(string Key, string Value)> Settings =>
        [
            ($"net/ipv4/conf/{Name}/proxy_arp", "1"),
            ($"net/ipv4/conf/{Name}/rp_filter", "0"),
            // The host's programs reach the default version at 127.0.0.1 too.
            ($"net/ipv4/conf/{Name}/route_localnet", "1"),
            ($"net/ipv4/neigh/{Name}/proxy_delay", "0"),
            // Without its table, a shadow's packets have the host's address as their source, and must be dropped.
            .. Shadow is null ? [] : new[] { ($"net/ipv4/conf/{Name}/accept_local", "0") },
            .. Ip6PrivateAddress is null ? [] : new[] { ($"net/ipv6/conf/{Name}/disable_ipv6", "0") },
        ];

    /// <summary>The guest's gateway: its host's, or where that has none on the uplink, the host itself, which knows its other
    /// routes.</summary>
    public string Gateway => Network.Gateway?.ToString() ?? WellKnown.DaemonAddress;

    private static string TableOf(int slot) => "vm" + slot.ToString(CultureInfo.InvariantCulture);

    // Where the packet's address is translated before its neighbour is looked up, the route names the neighbour.
    private string Nexthop => TranslatesAfterRouting ? $"via {PrivateAddress} onlink" : "";
}
