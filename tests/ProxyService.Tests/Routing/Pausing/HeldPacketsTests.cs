using Microsoft.Extensions.Time.Testing;
using VersionManager.Contracts;
using VersionManager.DataPath.Holding;
using VersionManager.Kernel.Netlink;

namespace VersionManager.ProxyService.Tests.Routing.Pausing;

public sealed class HeldPacketsTests
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void TryAdd_FloodOfDatagrams_IsBoundedAndLeavesSpaceForConnections()
    {
        var held = new HeldPackets(_time);

        int kept = Enumerable.Range(0, 50_000).Count(_ => held.TryAdd(Packet(TransportProtocol.Udp, 1)));

        Assert.InRange(kept, 10_000, HeldPackets.MaximalBytes / HeldPackets.Overhead);
        Assert.All(Enumerable.Range(1, 30_000), port => Assert.True(held.TryAdd(Packet(TransportProtocol.Tcp, port))));
        Assert.Equal(kept, held.TakeExcept(new HashSet<ManagedPort> { ManagedPort.Parse("tcp/7000") }).Count);
        Assert.True(held.TryAdd(Packet(TransportProtocol.Udp, 1)));
    }

    [Fact]
    public void TakeExcept_AfterALongHold_ReturnsOneSynOfEachClientThatStillWaits()
    {
        var held = new HeldPackets(_time);
        held.TryAdd(Packet(TransportProtocol.Tcp, 1));
        for (int retransmission = 0; retransmission < 5; retransmission++)
        {
            held.TryAdd(Packet(TransportProtocol.Tcp, 2));
            _time.Advance(HeldPackets.Lifetime / 4);
        }

        Assert.Equal(2, Assert.Single(held.TakeExcept(new HashSet<ManagedPort>())).Packet.Flow.From.Port);
    }

    private HeldPacket Packet(TransportProtocol protocol, int sourcePort)
    {
        byte[] bytes = Convert.FromHexString(
            $"450000280000000040{(int)protocol:x2}00000a0000010a000002{sourcePort:x4}1b58".PadRight(80, '0')
        );
        return new HeldPacket(ClientPacket.Parse(bytes)!, new LoggedPacket(bytes, 2, [], IsAtInput: false), _time.GetTimestamp());
    }
}
