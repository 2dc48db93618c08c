using System.Net;
using System.Net.Sockets;
using VersionManager.Contracts;
using VersionManager.TestNetwork;

namespace VersionManager.ProxyService.Tests.Routing;

/// <summary>Disconnecting the clients of a version, on every path by which they can reach it.</summary>
public sealed class ClientDisconnectTests : IDisposable
{
    private const int Port = 7000;
    private const string Ip4 = "10.77.9.1",
        Ip6 = "fd77::1";

    private readonly Stack<IDisposable> _owned = [];
    private RoutedNode _node = null!,
        _peer = null!;
    private NetworkNamespace _host = null!,
        _inSubnet = null!;
    private Socket _listener = null!;
    private bool _loopbackClients;

    public void Dispose()
    {
        while (_owned.TryPop(out IDisposable? owned))
            owned.Dispose();
    }

    [Theory]
    [InlineData("ip6=" + Ip6)]
    [InlineData("offload=false")]
    [InlineData(RoutedNode.OfOlderKernels)]
    [InlineData("ip6=" + Ip6, true)]
    public async Task Disconnect_ResetsEveryClientAndNobodyElse(string option, bool loopbackClients = false)
    {
        _loopbackClients = loopbackClients;
        await StartAsync(option);
        (NetworkNamespace, string)[] paths =
        [
            (_host, Ip4),
            (_node.Namespace, Ip4),
            (_node.Namespace, "127.0.0.1"),
            (_node["3.0"], Ip4),
            (_node["3.0"], "127.0.0.1"),
            // Twice, since only the first connection from another node meets the rules before the flow cache takes it.
            (_peer.Namespace, Ip4),
            (_peer.Namespace, Ip4),
            (_inSubnet, Ip4),
            (_inSubnet, Ip4),
            (_host, Ip6),
        ];
        Connection[] idle = await ConnectAsync(paths),
            busy = await ConnectAsync(paths),
            others =
                await ConnectAsync([
                    (_peer["1.0"], Ip4),
                    (_node["2.0"], WellKnown.PredecessorAddress),
                    (_node.Namespace, PrivateAddress.Of(_node.Address, 1).ToString()),
                ]);
        Socket oldServer = Bind(_node["1.0"], SocketType.Dgram),
            newServer = Bind(_node["2.0"], SocketType.Dgram);
        List<(Socket Client, EndPoint Seen)> datagrams = [];
        foreach ((NetworkNamespace from, string to) in _node.Ip6 is null ? paths[..^1] : paths)
        {
            Socket client = await OpenAsync(from, to, SocketType.Dgram);
            datagrams.Add((client, await DeliverAsync(client, oldServer)));
        }
        await _node.Router.DoAsync("table " + Table("2.0"));
        Task[] traffic = [.. busy.SelectMany(connection => new[] { EchoAsync(connection.Client), EchoAsync(connection.Server) })];

        await _node.Router.DoAsync("disconnect 1.0");

        await Task.WhenAll(traffic).WaitAsync(SocketsIn.Patience);
        Assert.All(idle, connection => Assert.Equal((true, true), (IsReset(connection.Client), IsReset(connection.Server))));
        foreach (Connection connection in others)
            await connection.ExchangeAsync();
        // A late reply of the old version must not win its client back.
        foreach ((Socket client, EndPoint seen) in datagrams)
        {
            await oldServer.SendToAsync(new byte[1], seen, SocketsIn.Patience);
            await DeliverAsync(client, newServer);
        }
        _node.Namespace.Run("nft", "flush", "ruleset");
        await _node.RepairAsync();
        foreach ((Socket client, _) in datagrams)
            await DeliverAsync(client, newServer);
        Assert.Equal(0, oldServer.Available);
    }

    private async Task StartAsync(string option)
    {
        TestSwitch network = Own(new TestSwitch());
        _host = Own(network.AddHost("h", IPAddress.Parse("10.77.9.9")));
        _inSubnet = Own(network.AddHost("l", IPAddress.Parse("10.77.9.5")));
        _node = Own(new RoutedNode(network, "a", IPAddress.Parse(Ip4), option, "subnet=10.77.9.0/29"));
        _peer = Own(new RoutedNode(network, "b", IPAddress.Parse("10.77.9.2")));
        _host.Ip("addr", "add", "fd77::9/64", "dev", "eth0", "nodad");
        _node.Namespace.Ip("addr", "replace", $"{Ip6}/64", "dev", "eth0", "nodad");
        foreach (RoutedNode node in new[] { _node, _peer })
        {
            await node.AddGuestAsync("1.0", 1, shadow: null, [], _loopbackClients);
            await node.AddGuestAsync("2.0", 2, shadow: null, [], _loopbackClients);
        }
        await _node.AddGuestAsync("3.0", 3, $"tcp/{Port}", $"udp/{Port}");
        await _node.Router.DoAsync("start " + Table("1.0"));
        await _peer.Router.DoAsync("start " + _peer.Table("1.0", "1.0", "2.0"));
        if (option != "offload=false")
            await OffloadedNetwork.MeetAsync(_peer, _node);
        _listener = Bind(_node["1.0"], SocketType.Stream);
        _listener.Listen();
    }

    private string Table(string defaultVersion) => _node.Table(defaultVersion, ["1.0", "2.0"], [("2.0", "1.0")]);

    private T Own<T>(T owned)
        where T : IDisposable
    {
        _owned.Push(owned);
        return owned;
    }

    private Socket Bind(NetworkNamespace guest, SocketType type)
    {
        Socket socket = Own(guest.Inside(() => new Socket(type, ProtocolType.Unspecified)));
        socket.Bind(new IPEndPoint(IPAddress.IPv6Any, Port));
        return socket;
    }

    private async Task<Socket> OpenAsync(NetworkNamespace from, string to, SocketType type)
    {
        IPAddress address = IPAddress.Parse(to);
        Socket socket = Own(from.Inside(() => new Socket(address.AddressFamily, type, ProtocolType.Unspecified)));
        await socket.ConnectAsync(address, Port, SocketsIn.Patience);
        return socket;
    }

    private async Task<Connection[]> ConnectAsync((NetworkNamespace From, string To)[] paths)
    {
        List<Connection> connections = [];
        foreach ((NetworkNamespace from, string to) in paths)
        {
            Socket client = await OpenAsync(from, to, SocketType.Stream);
            connections.Add(new Connection(client, Own(await _listener.AcceptAsync(SocketsIn.Patience))));
            await connections[^1].ExchangeAsync();
        }
        return [.. connections];
    }

    private static async Task<EndPoint> DeliverAsync(Socket client, Socket server)
    {
        await client.SendAsync(new byte[1], SocketsIn.Patience);
        return (
            await server.ReceiveFromAsync(new byte[1], new IPEndPoint(IPAddress.IPv6Any, 0), SocketsIn.Patience)
        ).RemoteEndPoint;
    }

    /// <summary>Keeps a connection busy until it is reset.</summary>
    private static Task<SocketException> EchoAsync(Socket socket) =>
        Assert.ThrowsAsync<SocketException>(async () =>
        {
            while (true)
            {
                await Task.Delay(1);
                await socket.AskAsync("x");
            }
        });

    private static bool IsReset(Socket socket) => socket.Poll(TimeSpan.FromSeconds(5), SelectMode.SelectError);

    private sealed record Connection(Socket Client, Socket Server)
    {
        public async Task ExchangeAsync() =>
            Assert.Equal(["pong", "ping"], await Task.WhenAll(Client.AskAsync("ping"), Server.AskAsync("pong")));
    }
}
