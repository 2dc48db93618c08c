using System.Net.Sockets;
using VersionManager.ProxyService.Listeners;
using static VersionManager.ProxyService.Tests.Listeners.FedRedis;

namespace VersionManager.ProxyService.Tests.Listeners;

public sealed class HostClientTests : IDisposable
{
    private readonly FedRedis _redis = new();

    public void Dispose() => _redis.Dispose();

    [Fact]
    public void Accept_BothListenersAtOnce_ServesEachClientWithItsAddressAndNoOther()
    {
        Socket[] clients = [.. Enumerable.Range(0, 200).Select(index => _redis.Connect(index % 4 == 0 ? _redis.Own : null))];

        Assert.All(clients, each => Assert.Contains($" addr={each.LocalEndPoint} ", Ask(each, "CLIENT INFO")));
        Assert.Contains("total_connections_received:200\r", Ask(clients[0], "INFO stats"));
        Array.ForEach(clients, each => each.Dispose());
    }

    [Fact]
    public void Accept_Paused_LeavesTheClientInTheQueue()
    {
        _redis.Order(accepts: false);
        using Socket client = _redis.Connect(),
            hook = _redis.Connect(_redis.Own);

        Assert.Equal("+PONG", Ask(hook, "PING"));
        Assert.Equal(1u, _redis.Queued);
        _redis.Order(accepts: true);
        Assert.Equal("+PONG", Ask(client, "PING"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Accept_ServerHadNoFreeDescriptor_ServesTheClientWithoutAnother(bool isUnix)
    {
        _redis.LimitFiles(3);
        using Socket client = _redis.Connect(isUnix ? _redis.Path : null);
        _redis.WaitForLog("Too many open files");

        _redis.LimitFiles(1024);

        Assert.Equal("+PONG", Ask(client, "PING"));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void Accept_ClientGaveUpInAPause_ExecutesOnlyItsRetry(bool isUnix, bool resets)
    {
        _redis.Order(accepts: false);
        for (int attempt = 0; attempt < 3; attempt++)
        {
            using Socket abandoned = _redis.Connect(isUnix ? _redis.Path : null);
            abandoned.Send("INCR runs\r\n"u8);
            abandoned.LingerState = new(resets, 0);
        }
        using Socket retry = _redis.Connect(isUnix ? _redis.Path : null);

        _redis.Order(accepts: true);

        Assert.Equal((":1", ":2"), (Ask(retry, "INCR runs"), Ask(retry, "INCR runs")));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Accept_HalfClosedClient_IsServed(bool isUnix, bool isHeld)
    {
        // The stopped server keeps the client in the queue until its half-close has arrived.
        _redis.Order(accepts: !isHeld);
        _redis.Signal("STOP");
        using Socket client = _redis.Connect(isUnix ? _redis.Path : null);
        using var reader = new StreamReader(new NetworkStream(client));
        client.Send("PING\r\n"u8);
        client.Shutdown(SocketShutdown.Send);

        _redis.Order(accepts: true);
        _redis.Signal("CONT");

        Assert.Equal("+PONG", reader.ReadLine());
    }

    [Fact]
    public void Accept_ServerNoLongerListensThere_DisconnectsTheClient()
    {
        using Socket first = _redis.Connect();
        Assert.Equal("+OK", Ask(first, "CONFIG SET bind 127.0.79.2"));

        using Socket second = _redis.Connect();

        Assert.Equal("", Ask(second, "PING"));
    }

    [Fact]
    public void Cut_Connections_EndsOnlyTheHosts()
    {
        using Socket client = _redis.Connect(),
            hook = _redis.Connect(_redis.Own);
        Assert.Equal(Ask(hook, "PING"), Ask(client, "PING"));

        Assert.Equal(1, HostDrain.Cut(_redis.Connections, _ => true));

        Assert.Equal(("", ":0"), (Ask(client, "SET late 1"), Ask(hook, "EXISTS late")));
    }

    [Fact]
    public async Task Drain_ProducersAndBlockedReaders_AnswersEveryExecutedRequest()
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        Task<int>[] producers = [Repeat("RPUSH jobs 1"), Repeat("RPUSH jobs 1")],
            readers = [Repeat("BLPOP jobs 0"), Repeat("BLPOP jobs 0"), Repeat("BLPOP jobs 0")];
        using var drain = new HostDrain(_redis.Connections, new DrainPolicy(multiplexes: false));
        await drain.WaitUntilReadyAsync(cancellation);

        Assert.Equal(5, await drain.CloseAsync(TimeSpan.FromSeconds(30), cancellation));

        int left = (await Task.WhenAll(producers)).Sum() - (await Task.WhenAll(readers)).Sum();
        using Socket hook = _redis.Connect(_redis.Own);
        Assert.Equal($":{left}", Ask(hook, "LLEN jobs"));
    }

    // Returns the number of responses.
    private Task<int> Repeat(string command)
    {
        Socket client = _redis.Connect();
        Assert.Equal("+PONG", Ask(client, "PING"));
        return Task.Factory.StartNew(Count, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        int Count()
        {
            using (client)
                return Enumerable.Range(0, 1_000_000).TakeWhile(_ => Ask(client, command) != "").Count();
        }
    }
}
