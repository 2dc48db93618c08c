using System.Net;
using VersionManager.Contracts;

namespace VersionManager.ProxyService.Versions.Marks;

/// <summary>Waits for the versions from which other nodes' gateways read (docs/reference/gateway-fan-out.md).</summary>
internal sealed class FleetReads(FleetWrites fleet, MarkExchange exchange, TimeProvider clock)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250),
        // Of a large fleet, each node is asked more rarely.
        IntervalOfANode = TimeSpan.FromMilliseconds(20);

    /// <summary>Returns when reads ask the version, or a higher one, first on every other node with the application.</summary>
    public async Task WaitAsync(ReleaseKey key, CancellationToken cancellation)
    {
        ulong code = VersionCode.Encode(key.Version);
        while (true)
        {
            await exchange.ExchangeAsync(Open(), key.Application, cancellation);
            IPAddress[] open = Open();
            if (open.Length == 0)
                return;
            await Task.Delay(Interval + (open.Length * IntervalOfANode), clock, cancellation);
        }

        IPAddress[] Open() =>
            [.. fleet.NodesOf(key.Application).Where(node => fleet.Find(key.Application, node) is { } said && said.Read < code)];
    }
}
