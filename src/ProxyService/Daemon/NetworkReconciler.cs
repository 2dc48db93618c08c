using System.Diagnostics;
using VersionManager.Contracts;
using VersionManager.Hosting;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Routes;

namespace VersionManager.ProxyService.Daemon;

/// <summary>
/// Restores the rules, routes, addresses and settings that the data path needs in the kernel, the node's and those of its guests'
/// links: firewalls and network managers flush what they do not know. Checks after every change, and every half minute.
/// </summary>
/// <param name="nextChange">Returns after the next change that other programs may have made.</param>
/// <param name="dataPath">Repairs the node's rules.</param>
/// <param name="guests">Repairs the guests' links.</param>
/// <param name="health">Receives the result of each check.</param>
/// <param name="firewall">Reads the host's other firewalls.</param>
/// <param name="clock">Times the checks.</param>
/// <param name="log">The log.</param>
internal sealed class NetworkReconciler(
    Func<CancellationToken, Task> nextChange,
    IDataPath dataPath,
    IGuestHost guests,
    NetworkHealth health,
    FirewallWarnings firewall,
    TimeProvider clock,
    ILogger<NetworkReconciler> log
) : SupervisedLoop(clock)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    // The daemon's own changes wake this loop too. On a busy host, looks take long, and would keep it busy.
    private const int RestsForEachLook = 5;
    private static readonly TimeSpan LeastRest = TimeSpan.FromMilliseconds(200),
        LongestRest = TimeSpan.FromSeconds(3);

    private bool _looked;

    /// <inheritdoc/>
    protected override async Task TurnAsync(CancellationToken stoppingToken)
    {
        bool changed = _looked && await Deadline.TryWaitAsync(nextChange, Interval, Clock, stoppingToken);
        // Until this look is over: after one that fails, the next does not wait for a change.
        _looked = false;
        long start = Stopwatch.GetTimestamp();
        // The node's rules first: without them, packets that the links' rules let through would leave without a version header.
        IReadOnlyList<string> restored =
        [
            .. await dataPath.RepairAsync(thorough: !changed, stoppingToken),
            .. await guests.RepairLinksAsync(stoppingToken),
        ];
        health.IsWhole(restored.Count);
        if (restored.Count > 0)
            DaemonLog.NetworkRestored(log, string.Join(", ", restored), Stopwatch.GetElapsedTime(start).TotalMilliseconds);
        // Last, since packets wait for what is put back.
        await firewall.RefreshAsync(stoppingToken);
        IReadOnlyList<string> obstacles = [.. firewall.Obstacles, .. dataPath.FindObstacles()];
        if (health.IsBlocked(obstacles))
            DaemonLog.NetworkBlocked(log, string.Join(" ", obstacles));
        _looked = true;
        TimeSpan rest = RestsForEachLook * Stopwatch.GetElapsedTime(start);
        await Task.Delay(TimeSpan.FromTicks(Math.Clamp(rest.Ticks, LeastRest.Ticks, LongestRest.Ticks)), Clock, stoppingToken);
    }

    /// <inheritdoc/>
    protected override void ReportFailure(Exception exception, int inARow)
    {
        health.IsDamaged(exception.Message);
        if (inARow == 1)
            DaemonLog.NetworkNotRestored(log, exception);
    }
}
