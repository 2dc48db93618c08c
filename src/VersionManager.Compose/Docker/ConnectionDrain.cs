using System.Diagnostics;
using System.Net;
using System.Net.NetworkInformation;

namespace VersionManager.Compose.Docker;

/// <summary>Lets clients that connected just before a hold finish their login and a short transaction.</summary>
internal sealed class ConnectionDrain
{
    private static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(250);

    // A pool's new connection never closes.
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(1);

    private readonly string[] _lists;
    private readonly int _port;
    private readonly IPEndPoint[] _own;
    private readonly IPEndPoint[] _published;
    private readonly HashSet<string> _earlier;
    private readonly int _settledBacklog;

    /// <summary>Records the connections that are open now. The drain does not wait for them.</summary>
    /// <param name="process">A process in the server's network namespace.</param>
    /// <param name="port">The server's port.</param>
    /// <param name="own">The container's addresses.</param>
    /// <param name="published">The host's addresses that lead there.</param>
    public ConnectionDrain(int process, int port, IPEndPoint[] own, IPEndPoint[] published)
    {
        (_lists, _port, _own, _published) = ([$"/proc/{process}/net/tcp", $"/proc/{process}/net/tcp6"], port, own, published);
        _earlier = [.. ReadClients()];
        _settledBacklog = Math.Min(0, ReadProxyBacklog());
    }

    /// <summary>Returns when Docker's proxy has a connection to the container for each of its clients.</summary>
    public void WaitForProxy() => WaitWhile(() => ReadProxyBacklog() > _settledBacklog);

    public void WaitForNewConnections()
    {
        Thread.Sleep(Shortest);
        WaitWhile(() => !_earlier.IsSupersetOf(ReadClients()));
    }

    private static void WaitWhile(Func<bool> condition)
    {
        long start = Stopwatch.GetTimestamp();
        while (condition() && Stopwatch.GetElapsedTime(start) < Longest)
            Thread.Sleep(10);
    }

    private int ReadProxyBacklog() =>
        HoldPlan.ProxyBacklog(
            [
                .. from connection in IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpConnections()
                where connection.State == TcpState.Established
                select (connection.LocalEndPoint, connection.RemoteEndPoint),
            ],
            _own,
            _published
        );

    private IEnumerable<string> ReadClients() => HoldPlan.Clients(_lists.Where(File.Exists).SelectMany(File.ReadLines), _port);
}
