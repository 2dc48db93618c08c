using VersionManager.Contracts;
using VersionManager.Contracts.Releases;
using VersionManager.Kernel.Sockets;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Health;

/// <summary>Finds the active versions of cutover applications that clients cannot reach. A health hook runs inside the guest,
/// and may pass all the same.</summary>
internal sealed class ClientCheck(
    HealthTable table,
    VersionTable versions,
    IGuestHost guests,
    ReleaseStore store,
    AcceptSupport support,
    StatusBoard board
)
{
    private volatile Dictionary<string, PortHistory> _ports = [];

    /// <summary>About ports at which a version no longer listens.</summary>
    public IEnumerable<string> Warnings => _ports.Values.Select(ports => ports.Fault).OfType<string>();

    /// <summary>Updates <see cref="VersionHealth.ClientFailure"/> and the applications' status. One caller at a time.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        Dictionary<string, PortHistory> next = [];
        foreach (VersionHealth health in table.All.Where(health => health.IsRunning))
        {
            ReleaseKey key = health.Key;
            string? failure = null;
            if (versions.View.TrafficOf(key.Application).Open == key.Version)
            {
                bool hostAccepts = guests.Accepting.Any(guest => guest.Key == key);
                PortHistory ports = next[key.Application] = await ReadPortsAsync(health, hostAccepts, cancellation);
                // Of other applications, a cluster's leader alone may open some ports.
                failure = hostAccepts || ports.IsSilent ? ports.Fault : null;
                if (hostAccepts)
                    failure ??= support.DescribeFor(key.Application);
            }
            if (failure != health.ClientFailure)
                table.Update(key, (current, _) => current.Run == health.Run ? current with { ClientFailure = failure } : current);
        }

        foreach (string application in next.Keys.Union(_ports.Keys))
            board.SetFailure(application, nameof(ClientCheck), next.GetValueOrDefault(application)?.Fault);
        _ports = next;
    }

    private async Task<PortHistory> ReadPortsAsync(VersionHealth health, bool hostAccepts, CancellationToken cancellation)
    {
        ReleaseKey key = health.Key;
        if (_ports.GetValueOrDefault(key.Application) is not { } known || (known.Key, known.Run) != (key, health.Run))
            known = new PortHistory(key, health.Run);
        // Only a command could read the sockets of a guest with its own kernel.
        if (
            store.Find(key)?.Manifest is not { Strategy: ReleaseStrategy.Cutover, Ports.Count: > 0 } release
            || guests.All.Of(key) is not { Isolation: Isolation.Namespace }
        )
            return known;
        ManagedPort[] ports = [.. release.Ports.Select(ManagedPort.Parse)];
        try
        {
            HashSet<ManagedPort> open = [.. await guests.ListeningAsync(key, ports, onLoopback: false, cancellation)];
            if (!open.IsSupersetOf(ports))
                open.UnionWith(await guests.ListeningAsync(key, ports, onLoopback: true, cancellation));
            // An imported server has listened, even if only an earlier daemon saw that.
            return known.After(open, expected: hostAccepts && open.Count == 0 && known.Seen is [] ? ports : []);
        }
        catch (RefusalException)
        {
            // The guest has just stopped.
            return known;
        }
    }

    private sealed record PortHistory(ReleaseKey Key, int Run)
    {
        public ManagedPort[] Seen { get; private init; } = [];

        public bool IsSilent { get; private init; }

        public string? Fault { get; private init; }

        private ManagedPort[] Closed { get; init; } = [];

        public PortHistory After(HashSet<ManagedPort> open, ManagedPort[] expected)
        {
            ManagedPort[] closed = [.. Seen.Union(expected).Except(open)];
            // A server may restart within its guest, so a port must be closed at two checks in a row.
            string lost = string.Join(", ", closed.Intersect(Closed));
            string fault =
                $"{Key} no longer listens on {lost}, so those clients are not served. Only a release's ports lead to a guest. "
                + $"Change the server's port back, or run Restart-AppVersion {Key.Application}.";
            return this with
            {
                Seen = [.. Seen.Union(open)],
                IsSilent = open.Count == 0,
                Closed = closed,
                Fault = lost == "" ? null : fault,
            };
        }
    }
}
