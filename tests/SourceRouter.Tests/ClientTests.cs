using System.Net;
using System.Net.Sockets;
using SourceRouter.V1;

namespace SourceRouter.Tests;

public sealed class ClientTests
{
    [Fact]
    public async Task Client_PauseLongerThanItsDuration_SendsNoSecondLookup()
    {
        // It does not listen, so each lookup fails at once.
        using var node = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        node.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        int port = ((IPEndPoint)node.LocalEndPoint!).Port;
        string report = Path.GetTempFileName();
        try
        {
            string command = $"client --nodes 127.0.0.1 --port {port} --concurrency 1 --duration 2 --pause 3600000 --output";

            int status = await RouterProgram.RunAsync([.. command.Split(' '), report], new TextMessages());

            // On a busy machine, the duration may be over before the first lookup.
            int failures = File.ReadLines(report).Count(line => line.Contains("\"failure\"", StringComparison.Ordinal));
            Assert.InRange(failures, 0, 1);
            Assert.Equal(failures, status);
        }
        finally
        {
            File.Delete(report);
        }
    }
}
