using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Units;
using VersionManager.Kernel.Tools;
using VersionManager.Kernel.Users;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Settings;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Keeps the clients that imported units have denied from their applications' ports, whether the host, a gateway or a
/// guest accepts them. A guest's link filters what the guest sends.</summary>
/// <remarks>There are two equal tables. One outlasts the daemon, and the other a firewall's <c>flush ruleset</c>.</remarks>
internal sealed class AddressFilters(
    IPAddress address,
    HandoverTable table,
    ReleaseStore store,
    SettingStore settings,
    ToolRunner tools
) : IDisposable
{
    /// <summary>Removes the table that outlasts the daemon.</summary>
    public const string None = $"table {Lasting} {{}}\ndelete table {Lasting}\n";

    private const string Lasting = $"inet {WellKnown.UnitFilterTable}",
        Owned = $"{Lasting}_guard";

    private readonly SemaphoreSlim _lock = new(1, 1);
    private readonly List<(string Application, uint User)> _admitted = [];
    private string _chains = "",
        _listing = "";

    /// <summary>The rules for one application's new clients.</summary>
    /// <param name="filter">Its filter.</param>
    /// <param name="ports">Its ports.</param>
    public static IEnumerable<string> RulesOf(AddressFilter filter, IEnumerable<ManagedPort> ports) =>
        from port in ports
        from denied in filter.MatchDenied("saddr")
        let match = port.Protocol == TransportProtocol.Tcp ? "tcp flags & (syn | ack) == syn tcp" : "udp"
        select FormattableString.Invariant($"{match} dport {port.Port} {denied} fib daddr type local drop");

    /// <summary>Installs, repairs or removes the tables.</summary>
    /// <exception cref="ToolException">nft failed.</exception>
    public Task ApplyAsync(CancellationToken cancellation) => ChangeAsync(() => { }, cancellation);

    /// <summary>Admits a user of the host meanwhile. A recipe connects to 127.0.0.1 as the server's own user.</summary>
    public async Task<T> AdmitAsync<T>(string application, string user, Func<Task<T>> run, CancellationToken cancellation)
    {
        if (
            table.ConfinementOf(application)?.Addresses?.Admits(IPAddress.Loopback) != false
            || HostUser.Find(user.Split(':')[0]) is not { } found
        )
            return await run();
        try
        {
            await ChangeAsync(() => _admitted.Add((application, found.Id)), cancellation);
            return await run();
        }
        finally
        {
            await ChangeAsync(() => _admitted.Remove((application, found.Id)), CancellationToken.None);
        }
    }

    public void Dispose() => _lock.Dispose();

    private async Task ChangeAsync(Action change, CancellationToken cancellation)
    {
        using SemaphoreHold held = await SemaphoreHold.EnterAsync(_lock, cancellation);
        change();
        string chains = Chains();
        if (chains == _chains && (chains == "" || await ListAsync(cancellation) == _listing))
            return;
        await tools.Nft.CheckAsync(
            None + (chains == "" ? "" : $"table {Lasting} {{\n{chains}\n}}\n"),
            cancellation: cancellation
        );
        // Kernels before 5.12 have no such tables.
        await tools.Nft.RunAsync(
            $"table {Owned} {{ flags owner; }}\ndelete table {Owned}\n"
                + (chains == "" ? "" : $"table {Owned} {{\nflags owner\n{chains}\n}}\n"),
            cancellation: cancellation
        );
        (_chains, _listing) = (chains, await ListAsync(cancellation));
    }

    private async Task<string> ListAsync(CancellationToken cancellation) =>
        (await tools.Nft.RunAsync($"list table {Lasting}", cancellation: cancellation)).Output
        + (await tools.Nft.RunAsync($"list table {Owned}", cancellation: cancellation)).Succeeded;

    private string Chains()
    {
        List<string> remote = [],
            local = [];
        foreach (string application in table.All.Select(record => record.Info.Application).Order(StringComparer.Ordinal))
        {
            if (table.ConfinementOf(application)?.Addresses is not { } filter)
                continue;
            // Other guests are programs of the host.
            string ofOthers = filter.Admits(IPAddress.Loopback) || filter.Admits(address) ? "iifname != \"vg*\" " : "";
            string ofUsers = string.Concat(
                from each in _admitted
                where each.Application == application
                select FormattableString.Invariant($"meta skuid != {each.User} ")
            );
            string[] rules = [.. RulesOf(filter, PortsOf(application))];
            remote.AddRange(rules.Select(rule => ofOthers + rule));
            local.AddRange(rules.Select(rule => ofUsers + rule));
        }
        if (remote is [])
            return "";
        // Before any address is translated, and before a paused port holds the client.
        return $$"""
            chain remote_clients {
              type filter hook prerouting priority raw - 10
              iifname "lo" accept
              iifname "vg*" ip daddr {{WellKnown.OwnNode}} accept
              {{string.Join('\n', remote)}}
            }
            chain local_clients {
              type filter hook output priority raw - 10
              {{string.Join('\n', local)}}
            }
            """;
    }

    private IEnumerable<ManagedPort> PortsOf(string application) =>
        store
            .All.Where(release => release.Key.Application == application)
            .SelectMany(release => HostService.PortsOf(release.Value.Manifest))
            .Concat(settings.GatewayOf(application).Https is { } https ? [$"tcp/{https.Port}"] : [])
            .Distinct()
            .Order(StringComparer.Ordinal)
            .Select(ManagedPort.Parse);
}
