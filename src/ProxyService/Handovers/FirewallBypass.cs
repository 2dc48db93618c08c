using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.DataPath.Rules;
using VersionManager.Kernel.Tools;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Releases;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Names the host's input rules that an imported server loses, because its clients are forwarded to a guest.</summary>
internal sealed class FirewallBypass(
    IPAddress address,
    bool hasIp6,
    ToolRunner tools,
    HandoverTable table,
    ReleaseStore store,
    IGuestHost guests
)
{
    private const string Remedy = "Restrict it at the forward hook too; see 'Host firewalls' in the manual";

    /// <summary>About imported applications that only the input hook restricts, as of the last refresh.</summary>
    public IReadOnlyList<string> Warnings { get; private set; } = [];

    /// <summary>Adds warnings to an import's plan. A port that is open only on loopback stays so in the guest.</summary>
    /// <exception cref="RefusalException">Rules would stop applying, and the request does not accept that.</exception>
    public async Task<HostPlan> CheckAsync(
        HandoverRequest request,
        HostPlan plan,
        IEnumerable<string> ports,
        CancellationToken cancellation
    )
    {
        IReadOnlySet<ManagedPort> open = ListeningPorts.Find(Environment.ProcessId, [.. ports.Select(ManagedPort.Parse)]);
        if (await FindAsync(open, cancellation) is not [_, ..] found)
            return plan;
        string text = $"The host's firewall restricts {string.Join("; ", found)}. Input rules do not apply to a guest's clients.";
        return request.AcceptsFirewallBypass == true
            ? plan with
            {
                Warnings = [.. (plan.Warnings ?? []).Union([text])],
            }
            : throw new RefusalException(ProblemCode.HandoverBlocked, text, $"{Remedy}. Then use -AcceptFirewallBypass.");
    }

    /// <exception cref="ToolException">nft failed.</exception>
    public async Task RefreshAsync(CancellationToken cancellation)
    {
        (GuestInfo Guest, ManagedPort[] Ports)[] imported =
        [
            .. from guest in guests.All
            where table.OriginOf(guest.Application) is not null
            let ports = store.Find(new(guest.Application, guest.Version))?.Manifest.Ports ?? []
            select (guest, ports.Select(ManagedPort.Parse).ToArray()),
        ];
        List<BypassedRules> found = await FindAsync(imported.SelectMany(each => each.Ports).ToHashSet(), cancellation);
        Warnings =
        [
            .. (
                from rules in found
                where !rules.IsRestrictedAtForward
                from each in imported
                where each.Ports.Contains(rules.Port) && MayServeNetwork(each.Guest, rules.Port)
                select $"The clients of '{each.Guest.Application}' bypass the input rules that restrict {rules}. {Remedy}."
            ).Distinct(),
        ];
    }

    // Only a command could read the sockets of a guest with its own kernel.
    private static bool MayServeNetwork(GuestInfo guest, ManagedPort port) =>
        guest.Isolation != Isolation.Namespace || ListeningPorts.Find(guest.Pid, [port]).Count > 0;

    private async Task<List<BypassedRules>> FindAsync(IReadOnlySet<ManagedPort> ports, CancellationToken cancellation)
    {
        var firewalls = new OtherFirewalls(tools, address, hasIp6);
        return ports.Count == 0 ? [] : await firewalls.FindBypassedAsync(ports, cancellation);
    }
}
