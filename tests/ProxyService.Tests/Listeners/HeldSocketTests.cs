using System.Net.Sockets;
using VersionManager.ProxyService.Listeners;

namespace VersionManager.ProxyService.Tests.Listeners;

public sealed class HeldSocketTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("held-").FullName;
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromMinutes(1));

    public void Dispose()
    {
        _timeout.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Release_WaitingClient_GetsTheServerThatHasStartedSince()
    {
        var path = new FakePath(_folder, isOfServer: false);
        HeldSocket held = Hold(path);
        using Socket client = await SendAsync("request"u8.ToArray());
        await path.Accepted.Task.WaitAsync(_timeout.Token);
        using Socket server = Listen(path.OfClients);

        held.Release();

        Assert.Equal("request", await EchoAsync(server, client));
    }

    [Fact]
    public async Task Release_ClientThatGaveUp_IsNotDelivered()
    {
        var path = new FakePath(_folder, isOfServer: false);
        HeldSocket held = Hold(path);
        (await SendAsync("abandoned"u8.ToArray())).Dispose();
        await path.Accepted.Task.WaitAsync(_timeout.Token);
        using Socket server = Listen(path.OfClients);

        held.Release();

        using Socket retry = await SendAsync("retry"u8.ToArray());
        Assert.Equal("retry", await EchoAsync(server, retry));
        Assert.False(server.Poll(TimeSpan.FromMilliseconds(200), SelectMode.SelectRead));
    }

    [Fact]
    public async Task Accept_ReadinessCheck_ReachesTheServerBeforeTheRelease()
    {
        var path = new FakePath(_folder, isOfServer: true);
        using Socket server = Listen(path.OfServer);
        HeldSocket held = Hold(path);

        using Socket client = await SendAsync("ping"u8.ToArray());

        Assert.Equal("ping", await EchoAsync(server, client));
        held.Release();
    }

    private static Socket Listen(string path)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(path));
        socket.Listen();
        return socket;
    }

    private HeldSocket Hold(IHeldPath path) =>
        new(HostListener.Open(new(new UnixDomainSocketEndPoint($"{_folder}/held")))!, path, _ => _timeout.Cancel());

    private async Task<Socket> SendAsync(byte[] request)
    {
        var client = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await client.ConnectAsync(new UnixDomainSocketEndPoint($"{_folder}/held"), _timeout.Token);
        await client.SendAsync(request, _timeout.Token);
        return client;
    }

    // Returns what the client reads until the server closes the connection.
    private async Task<string> EchoAsync(Socket server, Socket client)
    {
        using var reader = new StreamReader(new NetworkStream(client));
        client.Shutdown(SocketShutdown.Send);
        await using (var accepted = new NetworkStream(await server.AcceptAsync(_timeout.Token), ownsSocket: true))
            await accepted.CopyToAsync(accepted, _timeout.Token);
        return await reader.ReadToEndAsync(_timeout.Token);
    }

    private sealed class FakePath(string folder, bool isOfServer) : IHeldPath
    {
        public TaskCompletionSource Accepted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public string OfClients => $"{folder}/public";

        public string OfServer => $"{folder}/displaced";

        public bool IsOfServer(int process)
        {
            Accepted.TrySetResult();
            return isOfServer;
        }

        public void Defend() { }

        public void Abandon() { }
    }
}
