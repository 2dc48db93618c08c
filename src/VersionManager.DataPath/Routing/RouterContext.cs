using VersionManager.DataPath.Peers;
using VersionManager.DataPath.Routes;
using VersionManager.DataPath.Tracing;
using VersionManager.DataPath.Usage;
using VersionManager.Hosting;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Routing;

/// <summary>The objects that the loops share.</summary>
internal sealed class RouterContext
{
    private RouteTable _table = RouteTable.Empty;
    private volatile TracedGuests? _traces;

    public RouterContext(RouterOptions options, PeerTable peers, UsageTable usage, KernelSets sets, RouterLog log)
    {
        (Options, Peers, Usage, Sets, Log) = (options, peers, usage, sets, log);
        Announcer = new VersionAnnouncer(options.Observer, HeedsHeadersOf);
        Held = new HoldBudget(options.MaximalHeldBytes);
        NodeAddress = Ipv4.ToUInt32(options.NodeAddress);
        Background = new BackgroundTasks(Stopping.Token);
        Addresses = new AddressCheck(options.NodeAddress, options.AdvertisedAddress, options.Time);
        Addresses.Found += log.AddressMismatch;
        Connector = new PeerConnector(options.Authentication, options.OverlayPort) { Addresses = Addresses };
        HostPrograms = new HostPrograms(this);
        Inquiries = new PeerInquiries(peers, Connector, Background, () => Offload);
    }

    /// <summary>The router's options.</summary>
    public RouterOptions Options { get; }

    /// <summary>The states of hosts.</summary>
    public PeerTable Peers { get; }

    /// <summary>The address by which peers know this node, and whether they agree.</summary>
    public AddressCheck Addresses { get; }

    /// <summary>Asks hosts whether they are nodes.</summary>
    public PeerInquiries Inquiries { get; }

    /// <summary>Applications that run on the host itself.</summary>
    public HostPrograms HostPrograms { get; }

    /// <summary>Opens streams to peers' daemons.</summary>
    public PeerConnector Connector { get; }

    /// <summary>The counters.</summary>
    public UsageTable Usage { get; }

    /// <summary>Announces the versions seen in headers.</summary>
    public VersionAnnouncer Announcer { get; }

    /// <summary>The kernel's sets that change with traffic.</summary>
    public KernelSets Sets { get; }

    /// <summary>The log.</summary>
    public RouterLog Log { get; }

    /// <summary>What flows that wait may take.</summary>
    public HoldBudget Held { get; }

    /// <summary>The address of the node's interface as a number.</summary>
    public uint NodeAddress { get; }

    /// <summary>Offload; null where the configuration turns it off.</summary>
    public IOffload? Offload { get; set; }

    /// <summary>Flows over IPv6; null where guests have none.</summary>
    public IIp6Flows? Ip6 { get; set; }

    /// <summary>Resets the relayed connections that peers have opened to a guest; null until there is a relay.</summary>
    public Action<RouteGuest>? DisconnectRelayedPeers { get; set; }

    /// <summary>The counter cell of offloaded flows: the one after those of the stream threads and of the datagram
    /// thread.</summary>
    public int OffloadCell => Options.Threads + 1;

    /// <summary>Cancelled when the router stops.</summary>
    public CancellationTokenSource Stopping { get; } = new();

    /// <summary>The tasks that the loops start; the router waits for them when it stops.</summary>
    public BackgroundTasks Background { get; }

    /// <summary>
    /// Whether what a peer's headers say of its versions counts. Whoever can change the network can write them in a node's name.
    /// So among nodes that prove themselves it does not, since they say the same on the stream on which they agree on offload;
    /// unless the peer has no offload.
    /// </summary>
    private bool HeedsHeadersOf(uint peer, long now)
    {
        if (Options.Authentication.IsOlder(peer))
            return false;
        if (!Options.Authentication.IsRequiredOf(peer) || Offload is not { } offload || offload.IsDeclinedBy(peer))
            return true;
        offload.Wanted(peer, now);
        return false;
    }

    /// <summary>The guests that are traced; null while there are none.</summary>
    public TracedGuests? Traces
    {
        get => _traces;
        set => _traces = value;
    }

    /// <summary>The current route table. Each decision reads it once.</summary>
    public RouteTable Table
    {
        get => Volatile.Read(ref _table);
        set => Volatile.Write(ref _table, value);
    }
}
