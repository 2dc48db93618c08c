using System.Net;
using System.Net.Sockets;
using VersionManager.Contracts;
using VersionManager.TestNetwork;

namespace VersionManager.ProxyService.Tests.Routing.Pausing;

/// <summary>A node with versions 1.0 and 2.0 of an application that holds its clients, and every kind of client.</summary>
internal sealed class PausedNetwork : IDisposable
{
    public const int Port = 7000;
    public const string Ip4 = "10.77.9.1",
        Ip6 = "fd77::1",
        LocalAddress = "10.77.9.5",
        RoutedAddress = "198.51.100.9",
        WithIp6 = "ip6=" + Ip6,
        WithoutOffload = "offload=false",
        Nobody = "-";

    // A test times out before this grace period ends.
    private const int EndlessGraceMs = 600_000;
    private const string SecondAddress = "10.77.9.101";

    private readonly Stack<IDisposable> _owned = [];

    public RoutedNode Node { get; private set; } = null!;

    public RoutedNode Peer { get; private set; } = null!;

    public NetworkNamespace Host { get; private set; } = null!;

    public bool HoldsClients { get; set; } = true;

    public bool FencesPeers { get; set; }

    /// <summary>Whether both versions have <c>loopbackClients</c>. Set it before the start.</summary>
    public bool HasLoopbackClients { get; set; }

    private string LoopbackSeen => HasLoopbackClients ? "127.0.0.1" : WellKnown.DaemonAddress;

    /// <summary>A client in what the node takes for its subnet, which <see cref="Host"/> is not in.</summary>
    public NetworkNamespace LocalHost { get; private set; } = null!;

    /// <summary>A client in another network, behind <see cref="Host"/>.</summary>
    public NetworkNamespace RoutedHost { get; private set; } = null!;

    public TestSwitch Switch { get; private set; } = null!;

    public string Ports { get; set; } = $"tcp/{Port}=App udp/{Port}=App tcp/7010=App";

    /// <summary>Each client's place, the address that it connects to, and the address that the guest sees.</summary>
    public (NetworkNamespace From, string To, string Seen)[] Clients =>
        [
            (Host, Ip4, "10.77.9.9"),
            (Host, SecondAddress, "10.77.9.9"),
            (Node.Namespace, Ip4, WellKnown.DaemonAddress),
            (Node.Namespace, "127.0.0.1", LoopbackSeen),
            (Node["other"], Ip4, WellKnown.DaemonAddress),
            (Node["other"], "127.0.0.1", LoopbackSeen),
            (LocalHost, Ip4, LocalAddress),
            (RoutedHost, Ip4, RoutedAddress),
            (Peer.Namespace, Ip4, "10.77.9.2"),
            (Peer["other"], Ip4, "10.77.9.2"),
            (Host, Ip6, Node.Ip6 is null ? WellKnown.DaemonAddress : "fd77::9"),
            (Node.Namespace, "::1", LoopbackSeen),
        ];

    /// <summary>The IPv6 relay carries no UDP.</summary>
    public (NetworkNamespace From, string To, string Seen)[] UdpClients => Node.Ip6 is null ? Clients[..^2] : Clients[..^1];

    public async Task StartAsync(string option)
    {
        TestSwitch network = Switch = Own(new TestSwitch());
        Host = Own(network.AddHost("h", IPAddress.Parse("10.77.9.9")));
        LocalHost = Own(network.AddHost("l", IPAddress.Parse(LocalAddress)));
        Node = Own(new RoutedNode(network, "a", IPAddress.Parse(Ip4), option, "subnet=10.77.9.0/29"));
        Peer = Own(new RoutedNode(network, "b", IPAddress.Parse("10.77.9.2")));
        RoutedHost = Own(network.AddHost("r", IPAddress.Parse(RoutedAddress)));
        RoutedHost.Ip("route", "add", "default", "via", "198.51.100.1");
        Host.Ip("addr", "add", "198.51.100.1/24", "dev", "eth0");
        Host.Run("sysctl", "-qw", "net.ipv4.ip_forward=1");
        Node.Namespace.Ip("route", "add", "198.51.100.0/24", "via", "10.77.9.9");
        Host.Ip("addr", "add", "fd77::9/64", "dev", "eth0", "nodad");
        Node.Namespace.Ip("addr", "replace", $"{Ip6}/64", "dev", "eth0", "nodad");
        Node.Namespace.Ip("addr", "add", $"{SecondAddress}/24", "dev", "eth0");
        await Task.WhenAll(StartAsync(Node), StartAsync(Peer));
        if (option != WithoutOffload)
            await OffloadedNetwork.MeetAsync(Peer, Node);
    }

    public Task SetDefaultAsync(string version) => Node.Router.DoAsync("table " + Table(Node, version));

    public Task WatchAsync(string version = "1.0") => Node.Router.DoAsync("watch " + version);

    public Task StartDrainAsync(int graceMs = EndlessGraceMs) => Node.Router.DoAsync($"drain start {graceMs}");

    public async Task DrainAsync(int graceMs = EndlessGraceMs)
    {
        await StartDrainAsync(graceMs);
        await Node.Router.DoAsync("drain wait");
    }

    public Task RestartAsync(string version)
    {
        Node.Restart();
        return Node.Router.DoAsync("start " + Table(Node, version));
    }

    public Socket Serve(string version, SocketType type = SocketType.Stream, int port = Port)
    {
        Socket socket = Own(Node[version].Inside(() => new Socket(type, ProtocolType.Unspecified)));
        socket.Bind(new IPEndPoint(IPAddress.IPv6Any, port));
        if (type == SocketType.Stream)
            socket.Listen();
        return socket;
    }

    /// <summary>A TCP client has sent its SYN when this returns the task.</summary>
    public async Task<Socket> OpenAsync(NetworkNamespace from, string to, SocketType type = SocketType.Stream, int port = Port)
    {
        var address = IPAddress.Parse(to);
        Socket socket = Own(from.Inside(() => new Socket(address.AddressFamily, type, ProtocolType.Unspecified)));
        // Long enough for a restart of the router and the SYN retransmission after it.
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await socket.ConnectAsync(address, port, timeout.Token);
        return socket;
    }

    /// <summary>One connection of each kind of client.</summary>
    public async Task<(Socket Client, Socket Server)[]> ConnectAllAsync(Socket listener)
    {
        List<(Socket, Socket)> connections = [];
        foreach ((NetworkNamespace from, string to, _) in Clients)
            connections.Add((await OpenAsync(from, to), Own(await listener.AcceptAsync(SocketsIn.Patience))));
        return [.. connections];
    }

    public T Own<T>(T owned)
        where T : IDisposable
    {
        _owned.Push(owned);
        return owned;
    }

    public void Dispose()
    {
        while (_owned.TryPop(out IDisposable? owned))
            owned.Dispose();
    }

    private async Task StartAsync(RoutedNode node)
    {
        await node.AddGuestAsync("1.0", 1, shadow: null, [], HasLoopbackClients);
        await node.AddGuestAsync("2.0", 2, shadow: null, [], HasLoopbackClients);
        await node.AddGuestAsync("other", 3, $"tcp/{Port}", $"udp/{Port}");
        await node.Router.DoAsync("start " + Table(node, "1.0"));
    }

    private string Table(RoutedNode node, string version)
    {
        string flag = HoldsClients ? "+" : "",
            loopback = HasLoopbackClients ? ":loopback" : "";
        return (FencesPeers ? "!" : flag)
            + $"App:2.0:{version} App:1.0@{Slot(1)}{loopback} App:2.0@{Slot(2)}{loopback}:after-{Slot(1)} "
            + $"Web:9.0:9.0 Web:9.0@{Slot(3)} {Ports}";

        IPAddress Slot(int slot) => PrivateAddress.Of(node.Address, slot);
    }
}
