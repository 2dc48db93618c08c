using System.Net.Sockets;
using VersionManager.Contracts.Wire;
using VersionManager.DataPath.Peers;
using VersionManager.DataPath.Routing.Offload;

namespace VersionManager.ProxyService.Tests.Routing.Offload;

/// <summary>Offload with a daemon of release 904ad65, which uses one connection for each direction.</summary>
public sealed class EarlierPeerTests
{
    [Fact]
    public async Task Peer_ThatOnlySubscribes_GetsHeartbeatsAtItsPaceAndIsAskedForOffers()
    {
        await using KeylessNetwork network = new();
        await network.InitializeAsync();
        var asked = new TaskCompletionSource();
        using IDisposable overlay = network.Host.Serve(7077, socket => AcceptAsync(socket, asked));
        using Socket connection = await network.Host.ConnectAsync(network.A.Address, 7077);
        await using var stream = new NetworkStream(connection);
        await stream.WriteAsync(
            Bytes(new StreamHeader { Command = StreamCommand.Local, Purpose = "offload"u8 }),
            SocketsIn.Patience
        );
        await SkipHeaderAsync(stream);
        using var messages = new OffloadStream(stream, TimeProvider.System);

        // Three regular heartbeats would take longer than this timeout.
        CancellationToken timeout = SocketsIn.Patience;
        for (int heartbeats = 0; heartbeats < 3; heartbeats++)
        {
            await messages.SendAsync(new OffloadMessage(OffloadMessageKind.Beat), timeout);
            while ((await messages.ReceiveAsync(timeout)).Kind != OffloadMessageKind.Beat) { }
        }
        using Socket flow = await network.A["1.0"].ConnectAsync(RoutedNetwork.HostAddress, 7010);
        await flow.SendAsync("x"u8.ToArray(), SocketsIn.Patience);

        await asked.Task.WaitAsync(SocketsIn.Patience);
    }

    private static async Task AcceptAsync(Socket socket, TaskCompletionSource asked)
    {
        await using var stream = new NetworkStream(socket);
        ReceivedHeader header = await ReceivedHeader.ReadAsync(stream, SocketsIn.Patience);
        if (header.Parse().Purpose.SequenceEqual("offload"u8))
            asked.TrySetResult();
        await stream.WriteAsync(Bytes(new StreamHeader { Command = StreamCommand.Local, Status = StreamStatus.Accepted }));
        await asked.Task.WaitAsync(SocketsIn.Patience);
    }

    // Reads no further than the header, whose first 16 bytes end with the length of the rest.
    private static async Task SkipHeaderAsync(Stream stream)
    {
        byte[] start = new byte[16];
        await stream.ReadExactlyAsync(start, SocketsIn.Patience);
        await stream.ReadExactlyAsync(new byte[(start[14] << 8) | start[15]], SocketsIn.Patience);
    }

    private static byte[] Bytes(StreamHeader header)
    {
        byte[] bytes = new byte[StreamHeader.MaximalLength];
        Assert.True(header.TryWrite(bytes, out int length));
        return bytes[..length];
    }

    private sealed class KeylessNetwork : RoutedNetwork
    {
        protected override string[] Options => ["offload=true"];
    }
}
