using VersionManager.Kernel.Networking;
using VersionManager.Kernel.Tools;

namespace VersionManager.ProxyService.Daemon;

/// <summary>Finds the host's IPv6 address when the daemon starts, which may be before the network's router has announced
/// it.</summary>
internal static class Ip6Discovery
{
    // Whether packets that leave an interface meet rules.
    private static readonly Version FirstKernel = new(5, 16);
    private static readonly TimeSpan DiscoveryTimeout = TimeSpan.FromSeconds(10),
        Pace = TimeSpan.FromSeconds(0.5);

    /// <summary>The node's place in its IPv6 network; or why guests can have none, for the operator.</summary>
    /// <exception cref="ToolException"><c>ip</c> failed.</exception>
    public static async Task<(Ip6Network? Network, string? Obstacle)> FindAsync(
        ToolRunner tools,
        string uplink,
        CancellationToken cancellation
    )
    {
        if (Environment.OSVersion.Version < FirstKernel)
            return (null, $"Guests have no IPv6: that needs Linux {FirstKernel} or newer.");
        for (TimeSpan waited = default; waited < DiscoveryTimeout; waited += Pace)
        {
            if (await Ip6Network.DiscoverAsync(tools, uplink, cancellation) is { } found)
                return (found, null);
            await Task.Delay(Pace, cancellation);
        }
        return (null, $"Guests have no IPv6: {uplink} has no lasting address. Give it one, and restart the daemon.");
    }
}
