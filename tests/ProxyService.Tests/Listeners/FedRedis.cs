using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using VersionManager.Agent;
using VersionManager.Guests.Protocol;
using VersionManager.Kernel.Sockets;
using VersionManager.ProxyService.Listeners;
using VersionManager.TestNetwork;

namespace VersionManager.ProxyService.Tests.Listeners;

/// <summary>Debian's Redis, which gets the clients of another listener from the agent's code. Both are on loopback.</summary>
internal sealed class FedRedis : IDisposable
{
    private readonly HostListener _listener = HostListener.Open(new(new IPEndPoint(IPAddress.Loopback, 0)))!;
    private readonly string _folder = Directory.CreateTempSubdirectory("fed-").FullName;
    private readonly HostListener _socket;
    private readonly (SharedSocket Agents, SharedSocket Daemons) _channel = SocketMessages.CreatePair();
    private readonly BlockingCollection<string> _log = [];
    private readonly Process _server;
    private readonly Thread _feeder;

    public FedRedis()
    {
        Own = new IPEndPoint(IPAddress.Parse("127.0.79.1"), Address.Port);
        _socket = HostListener.Open(new(new UnixDomainSocketEndPoint($"{_folder}/host")))!;
        string[] options = ["--bind", $"{Own.Address}", "--port", $"{Own.Port}", "--save", "", "--unixsocket", $"{_folder}/own"];
        var start = new ProcessStartInfo("redis-server", options) { RedirectStandardOutput = true };
        // The runtime starts its own threads with the first child, and those must not inherit the filter.
        Process.Start("true").Dispose();
        (AcceptInterceptor Calls, Process Server) started = default;
        var starter = new Thread(() => started = (AcceptInterceptor.Install(), Process.Start(start)!));
        starter.Start();
        starter.Join();
        _server = started.Server!;
        _feeder = new Thread(new ClientFeeder(started.Calls!, _channel.Agents).Run) { IsBackground = true };
        _feeder.Start();
        _server.OutputDataReceived += (_, line) => _log.Add(line.Data ?? "");
        _server.BeginOutputReadLine();
        WaitForLog("eady to accept");
        Order(accepts: true);
    }

    public IPEndPoint Address => (IPEndPoint)_listener.Socket.LocalName!;

    /// <summary>The server's own listener.</summary>
    public IPEndPoint Own { get; }

    /// <summary>The host's listener that leads to the server's Unix socket.</summary>
    public EndPoint Path => _socket.Name;

    public uint Queued => _listener.Socket.Tcp.Unacknowledged;

    public GuestConnections Connections => new(() => [_server.Id], socket => Address.Equals(socket.LocalName));

    /// <summary>The response; empty if the connection has ended.</summary>
    public static string Ask(Socket client, string command)
    {
        byte[] buffer = new byte[4096];
        client.Send(Encoding.ASCII.GetBytes(command + "\r\n"), SocketFlags.None, out _);
        int length = client.Receive(buffer, SocketFlags.None, out SocketError error);
        Assert.NotEqual(SocketError.TimedOut, error);
        return Encoding.ASCII.GetString(buffer, 0, length).TrimEnd();
    }

    public Socket Connect(EndPoint? to = null)
    {
        to ??= Address;
        var client = new Socket(to.AddressFamily, SocketType.Stream, ProtocolType.Unspecified) { ReceiveTimeout = 60_000 };
        client.Connect(to);
        return client;
    }

    public void WaitForLog(string text)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        _ = _log.GetConsumingEnumerable(timeout.Token).First(line => line.Contains(text, StringComparison.Ordinal));
    }

    public void Signal(string name) => Tool.Run("sh", ["-c", $"kill -{name} {_server.Id}"]);

    public void LimitFiles(int count) => Tool.Run("prlimit", ["--pid", $"{_server.Id}", $"--nofile={count}:"]);

    public void Order(bool accepts)
    {
        byte[] order = JsonSerializer.SerializeToUtf8Bytes(
            new(1, accepts, [$"{Own}", $"{_folder}/own"]),
            AgentJson.Default.ListenerOrder
        );
        Assert.True(
            SocketMessages.TrySend(_channel.Daemons, order, [_listener.Socket, _socket.Socket])
                && _channel.Daemons.IsReadable(60_000)
        );
        Assert.Equal(order, SocketMessages.Receive(_channel.Daemons, sockets: null));
    }

    public void Dispose()
    {
        _server.Kill();
        _server.WaitForExit();
        _server.Dispose();
        // A real agent has both ends of the channel, so the feeder does not expect it to close.
        Assert.True(_feeder.Join(TimeSpan.FromMinutes(1)));
        _listener.Close();
        _socket.Close();
        _log.Dispose();
        Directory.Delete(_folder, recursive: true);
        _channel.Daemons.Dispose();
    }
}
