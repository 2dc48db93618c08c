using VersionManager.Hosting;
using VersionManager.Kernel.Networking;

namespace VersionManager.ProxyService.Daemon;

/// <summary>
/// Ends the daemon's host when the node has another address, as when a router gives it another one. The daemon then begins anew,
/// and so do its guests, which have the address as their own.
/// </summary>
/// <param name="network">The node's network when the daemon started.</param>
/// <param name="isThere">Whether the node still has that address.</param>
/// <param name="discover">Finds the node's network now.</param>
/// <param name="lifetime">Ends the host.</param>
/// <param name="clock">Times the looks.</param>
/// <param name="log">The log.</param>
internal sealed class AddressWatch(
    NodeNetwork network,
    Func<bool> isThere,
    Func<CancellationToken, Task<NodeNetwork>> discover,
    IHostApplicationLifetime lifetime,
    TimeProvider clock,
    ILogger<AddressWatch> log
) : SupervisedLoop(clock)
{
    // A network manager that restarts takes addresses away for a moment.
    private const int MissLimit = 3;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private int _missing;

    /// <summary>Whether the node has another address.</summary>
    public bool HasMoved { get; private set; }

    /// <inheritdoc/>
    protected override async Task TurnAsync(CancellationToken stoppingToken)
    {
        await Task.Delay(Interval, Clock, stoppingToken);
        _missing = isThere() ? 0 : _missing + 1;
        if (_missing < MissLimit)
            return;
        NodeNetwork now = await discover(stoppingToken);
        if (now.Address.Equals(network.Address))
            return;
        DaemonLog.Moved(log, network.Address, now.Address);
        HasMoved = true;
        lifetime.StopApplication();
        await Task.Delay(Timeout.Infinite, stoppingToken);
    }

    /// <inheritdoc/>
    protected override void ReportFailure(Exception exception, int inARow)
    {
        if (inARow == 1)
            DaemonLog.NoAddress(log, network.Address, exception.Message);
    }
}
