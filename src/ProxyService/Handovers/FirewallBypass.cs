using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.DataPath.Rules;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Listeners;
using VersionManager.ProxyService.Routes;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Names the host's input rules that an imported server loses, if its clients are forwarded to a guest.</summary>
internal sealed class FirewallBypass(FirewallWarnings warnings, HandoverTable table, ClientPathChoice paths)
{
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
        OtherFirewalls firewalls = await warnings.RefreshAsync(cancellation);
        PortRules[] rules = [.. open.Select(firewalls.Of)];
        plan = rules.Select(FirewallWarnings.DescribeLockout).OfType<string>().Aggregate(plan, Warn);
        List<PortRules> found = [.. rules.Where(port => port.Input is not [])];
        if (found is [])
            return plan;
        string text = $"The host's firewall restricts {string.Join("; ", found)}. Input rules do not apply to a guest's clients.";
        return request.AcceptsFirewallBypass == true
            ? Warn(plan, text)
            : throw new RefusalException(
                ProblemCode.HandoverBlocked,
                text,
                $"{FirewallWarnings.Remedy}. Then use -AcceptFirewallBypass."
            );
    }

    /// <summary>Warns in an export's plan if only the host's listeners have kept the server to some addresses.</summary>
    public HostPlan WarnOfAddresses(ReleaseKey key, HostPlan plan) =>
        table.OriginOf(key.Application)?.Version != key.Version && table.ServerOf(key.Application)?.ExportWarning is { } text
            ? Warn(plan, text)
            : plan;

    private static HostPlan Warn(HostPlan plan, string text) => plan with { Warnings = [.. (plan.Warnings ?? []).Union([text])] };
}
