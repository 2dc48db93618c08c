using VersionManager.DataPath.Routes;
using VersionManager.DataPath.Sockets;
using VersionManager.Kernel.Native;

namespace VersionManager.DataPath.Routing.Tcp;

/// <summary>The event loops and listening sockets that relay TCP connections.</summary>
internal sealed class TcpRelay : IDisposable
{
    private const uint Loopback = 0x7F000001;

    private readonly RouterContext _context;
    private readonly List<TcpLoop> _loops = [];
    private readonly List<int> _listeners = [];
    private readonly Ip6Listeners _ip6Clients;
    private ITimer? _silence;

    public TcpRelay(RouterContext context)
    {
        _context = context;
        _ip6Clients = new Ip6Listeners(_loops, context.Log);
    }

    /// <summary>Opens the listening sockets in the calling thread's network namespace.</summary>
    /// <exception cref="System.ComponentModel.Win32Exception">A port is in use, or a privilege is missing.</exception>
    public void Listen()
    {
        RouterOptions options = _context.Options;
        for (int index = 0; index < options.Threads; index++)
        {
            var loop = new TcpLoop(_context, index, _context.Log.Defect);
            _loops.Add(loop);
            if (options.AcceptsPeers)
            {
                new StreamListener(
                    loop,
                    Kept(FlowSockets.Listen(_context.NodeAddress, options.OverlayPort, transparent: false, options.PeerSilence)),
                    (descriptor, address, _) => PeerFlow.Accept(loop, descriptor, address)
                ).Listen();
            }
            new StreamListener(
                loop,
                Kept(FlowSockets.Listen(Loopback, options.InterceptPort, transparent: true, options.PeerSilence)),
                (descriptor, address, port) => GuestFlow.Accept(loop, descriptor, address, port)
            ).Listen();
        }
    }

    /// <summary>Starts to accept connections.</summary>
    public void Start()
    {
        foreach (TcpLoop loop in _loops)
            loop.Events.Start();
        TimeSpan interval = _context.Options.PeerSilence / 4;
        _silence = _context.Options.Time.CreateTimer(
            _ => _loops.ForEach(loop => loop.Events.Post(loop.EndSilent)),
            null,
            interval,
            interval
        );
    }

    /// <summary>Accepts IPv6 clients at the ports of the current route table.</summary>
    public void ServeOverIp6()
    {
        // Without a loop, only the kernel has been given rules.
        if (_loops.Count > 0)
            _ip6Clients.Serve(_context.Table);
    }

    /// <summary>Resets the connections that peers have opened to a guest, and blocks until they are closed.</summary>
    public void DisconnectPeers(RouteGuest guest) =>
        Task.WhenAll(_loops.Select(loop => loop.DisconnectPeersAsync(guest))).Wait(_context.Stopping.Token);

    /// <summary>Closes all connections and listening sockets.</summary>
    public async Task StopAsync()
    {
        if (_silence is not null)
            await _silence.DisposeAsync();
        foreach (TcpLoop loop in _loops)
            await loop.StopAsync();
        _ip6Clients.Close();
        _listeners.ForEach(listener => LibC.Close(listener));
    }

    /// <summary>Frees the loops after <see cref="StopAsync"/>.</summary>
    public void Dispose() => _loops.ForEach(loop => loop.Dispose());

    private int Kept(int listener)
    {
        _listeners.Add(listener);
        return listener;
    }
}
