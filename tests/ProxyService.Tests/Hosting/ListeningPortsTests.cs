using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using VersionManager.Contracts;
using VersionManager.ProxyService.Hosting;
using VersionManager.TestNetwork;

namespace VersionManager.ProxyService.Tests.Hosting;

public sealed class ListeningPortsTests
{
    [Fact]
    public async Task Sockets_ThatTakeNewFlowsOfOthers_AreFound()
    {
        using var network = new TestSwitch();
        using NetworkNamespace guest = network.AddHost("g", IPAddress.Parse("10.77.9.1"));
        using Socket stream = Bound(guest, "0.0.0.0", SocketType.Stream, 7000),
            local = Bound(guest, "127.0.0.1", SocketType.Stream, 7001),
            dual = Bound(guest, "::", SocketType.Stream, 7002),
            localDual = Bound(guest, "::1", SocketType.Stream, 7003),
            datagrams = Bound(guest, "10.77.9.1", SocketType.Dgram, 7000),
            other = Bound(guest, "0.0.0.0", SocketType.Stream, 7004);
        ManagedPort[] asked = [.. Enumerable.Range(7000, 4).SelectMany(port => new[] { Tcp(port), Udp(port) })];
        string[] command = [.. ListeningPorts.Command(asked)];
        using Process process = guest.Start("sleep", "60");
        // Until then it is in the network of the tests.
        await Wait.UntilAsync(
            () => Task.FromResult(File.ReadAllText($"/proc/{process.Id}/comm") == "sleep\n"),
            () => "The process did not start."
        );

        IReadOnlySet<ManagedPort>[] answers =
        [
            ListeningPorts.Parse(guest.Run(command[0], command[1..]).Split('\n')),
            ListeningPorts.Find(process.Id, asked),
        ];
        IReadOnlySet<ManagedPort> loopback = ListeningPorts.Find(process.Id, asked, onLoopback: true);
        IReadOnlySet<ManagedPort> localhost = ListeningPorts.Find(process.Id, asked, onLoopback: true, onlyLocalhost: true);
        string[] read = [.. ListeningPorts.ListsInUse(process.Id)];
        process.Kill();

        Assert.Equal(["tcp", "tcp6", "udp"], read);
        Assert.Equal([Tcp(7001)], localhost);
        Assert.Equal([Tcp(7001), Tcp(7003)], loopback.OrderBy(port => port.Port));
        foreach (IReadOnlySet<ManagedPort> found in answers)
            Assert.Equal([Tcp(7000), Udp(7000), Tcp(7002)], found.OrderBy(port => port.Port).ThenBy(port => port.Protocol));
    }

    private static ManagedPort Tcp(int port) => new(TransportProtocol.Tcp, port);

    private static ManagedPort Udp(int port) => new(TransportProtocol.Udp, port);

    private static Socket Bound(NetworkNamespace place, string address, SocketType type, int port) =>
        place.Inside(() =>
        {
            var end = new IPEndPoint(IPAddress.Parse(address), port);
            var socket = new Socket(end.AddressFamily, type, type == SocketType.Stream ? ProtocolType.Tcp : ProtocolType.Udp);
            socket.Bind(end);
            if (type == SocketType.Stream)
                socket.Listen();
            return socket;
        });
}
