using System.Net;
using System.Net.Sockets;
using System.Text;

namespace VersionManager.ProxyService.Tests.Routing.Offload;

/// <summary>Short streams, more than there are ports: each is answered, however the one before with its ports has
/// ended.</summary>
[Collection(nameof(OffloadedNetwork))]
public sealed class ShortStreamTests(OffloadedNetwork network)
{
    private const int Port = 7012,
        ClosingPort = 7013,
        Streams = 6000;
    private const string Ports = "net.ipv4.ip_local_port_range",
        Reuse = "net.ipv4.tcp_tw_reuse";

    [Fact]
    public async Task Streams_ThatEndInEveryWay_AreAllAnswered()
    {
        string[] usual = network.A["1.0"].Run("sysctl", Ports, Reuse).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        // So that ports are soon used again.
        network.A["1.0"].Run("sysctl", "-qw", $"{Ports}=40000 41999", $"{Reuse}=1");
        try
        {
            using IDisposable patient = network.B["1.0"].ServeTagged(Port, "1.0"),
                closing = network.B["1.0"].Serve(ClosingPort, AnswerOnceAsync);
            await Task.WhenAll(Enumerable.Range(0, 4).Select(first => Task.Run(() => AskAsync(first))));
            Assert.Equal(0, (await network.A.SettledUsageAsync("1.0"))["OpenFlows"]);
        }
        finally
        {
            // Other tests share the network.
            network.A["1.0"].Run("sysctl", ["-qw", .. usual.Select(line => line.Replace(" = ", "=", StringComparison.Ordinal))]);
        }
    }

    private async Task AskAsync(int first)
    {
        for (int i = first; i < Streams; i += 4)
        {
            using Socket client = await ConnectAsync(i % 2 == 0 ? Port : ClosingPort);
            string question = $"question {i}";
            Assert.EndsWith(question, await client.AskAsync(question), StringComparison.Ordinal);
            switch (i / 2 % 3)
            {
                case 0:
                    client.LingerState = new LingerOption(enable: true, seconds: 0);
                    break;
                case 1:
                    client.Shutdown(SocketShutdown.Send);
                    Assert.Equal(0, await client.ReceiveAsync(new byte[1], SocketsIn.Patience));
                    break;
            }
        }
    }

    // All ports to a server may wait for stragglers of earlier streams (RFC 9293, section 3.6.1).
    private async Task<Socket> ConnectAsync(int port)
    {
        while (true)
        {
            try
            {
                return await network.A["1.0"].ConnectAsync(network.B.Address, port);
            }
            catch (SocketException error) when (error.SocketErrorCode == SocketError.AddressNotAvailable)
            {
                await Task.Delay(10, TestContext.Current.CancellationToken);
            }
        }
    }

    private static async Task AnswerOnceAsync(Socket connection)
    {
        byte[] question = new byte[100];
        int length = await connection.ReceiveAsync(question);
        await connection.SendAsync(
            Encoding.ASCII.GetBytes($"{((IPEndPoint)connection.RemoteEndPoint!).Port} ").Concat(question[..length]).ToArray()
        );
        connection.Shutdown(SocketShutdown.Send);
    }
}
