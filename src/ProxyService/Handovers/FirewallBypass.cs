using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.DataPath.Rules;
using VersionManager.Kernel.Tools;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Listeners;
using VersionManager.ProxyService.Releases;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Names the host's input rules that an imported server loses, if its clients are forwarded to a guest.</summary>
internal sealed class FirewallBypass(
    IPAddress address,
    bool hasIp6,
    ToolRunner tools,
    HandoverTable table,
    ReleaseStore store,
    ClientPathChoice paths,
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
        if (paths.HostAccepts(plan))
            return plan;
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

    /// <summary>Warns in an export's plan if only the host's listeners have kept the server to some addresses.</summary>
    public HostPlan WarnOfAddresses(ReleaseKey key, HostPlan plan)
    {
        if (
            table.ServerOf(key.Application) is not { HasNamedAddresses: true, Listeners: { } listeners }
            || table.OriginOf(key.Application)?.Version == key.Version
        )
            return plan;
        string text =
            $"The host listens only at {string.Join(", ", listeners)}. The service gets the release's addresses, "
            + "which may be all. Check them in its configuration afterwards.";
        return plan with { Warnings = [.. (plan.Warnings ?? []).Union([text])] };
    }

    /// <exception cref="ToolException">nft failed.</exception>
    public async Task RefreshAsync(CancellationToken cancellation)
    {
        List<string> warnings = [];
        foreach (
            GuestInfo guest in guests.All.Where(each =>
                each.State != GuestState.Failed && table.OriginOf(each.Application) is not null
            )
        )
        {
            var key = new ReleaseKey(guest.Application, guest.Version);
            if (store.Find(key)?.Manifest is { } release)
                warnings.AddRange(await FindWarningsAsync(guest, release, cancellation));
        }

        Warnings = [.. warnings.Distinct()];
    }

    private async Task<IEnumerable<string>> FindWarningsAsync(
        GuestInfo guest,
        ReleaseManifest release,
        CancellationToken cancellation
    )
    {
        bool canMove = paths.HostCanAccept(release, guest.Isolation);
        string restart = $"Restart-AppVersion {guest.Application} {guest.Version}";
        bool isForwarded = !guests.Accepting.Any(each => each.Key == new ReleaseKey(guest.Application, guest.Version));
        if (canMove && await paths.FindForwardRulesAsync(release, cancellation) is [var forward, ..])
            return isForwarded
                ?
                [
                    $"The clients of '{guest.Application}' bypass the host's input rules, because a forward rule restricts them: "
                        + $"{forward}. Move it to the input hook, and then run {restart}.",
                ]
                :
                [
                    $"The host accepts the clients of '{guest.Application}', so they bypass {forward}. Move it to the input hook.",
                ];
        if (!isForwarded)
            return [];
        return from rules in await FindAsync(release.Ports.Select(ManagedPort.Parse).ToHashSet(), cancellation)
            where !rules.IsRestrictedAtForward && MayServeNetwork(guest, rules.Port)
            select $"The clients of '{guest.Application}' bypass the input rules that restrict {rules}. "
                + (canMove ? $"They apply again after {restart}." : $"{Remedy}.");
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
