using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Firewalls;
using VersionManager.DataPath.Rules;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Listeners;
using VersionManager.ProxyService.Routes;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Names the host's output rules, and input rules for forwarded clients, that an imported server loses.</summary>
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
        OtherFirewalls firewalls = await warnings.RefreshAsync(cancellation);
        List<(string Text, string Remedy)> bypassed = [];
        if (!paths.HostAccepts(plan))
        {
            IReadOnlySet<ManagedPort> open = ListeningPorts.Find(Environment.ProcessId, [.. ports.Select(ManagedPort.Parse)]);
            PortRules[] rules = [.. open.Select(firewalls.Of)];
            plan = rules.Select(FirewallWarnings.DescribeLockout).OfType<string>().Aggregate(plan, Warn);
            string found = string.Join("; ", rules.Where(port => port.Input is not []));
            string input = $"The host's firewall restricts {found}. Input rules do not apply to a guest's clients.";
            if (found != "")
                bypassed.Add((input, FirewallWarnings.Remedy));
        }
        if (firewalls.OutputOf(plan.User ?? "").ImportWarning is { } output)
            bypassed.Add((output, OutputRules.Remedy));
        if (bypassed is [] || request.AcceptsFirewallBypass == true)
            return bypassed.Select(each => each.Text).Aggregate(plan, Warn);
        throw new RefusalException(
            ProblemCode.HandoverBlocked,
            string.Join(" ", bypassed.Select(each => each.Text)),
            $"{string.Join(". ", bypassed.Select(each => each.Remedy))}. Then use -AcceptFirewallBypass."
        );
    }

    /// <summary>Warns in an export's plan if only the host's listeners have kept the server to some addresses.</summary>
    public HostPlan WarnOfAddresses(ReleaseKey key, HostPlan plan) =>
        table.OriginOf(key.Application)?.Version != key.Version && table.ServerOf(key.Application)?.ExportWarning is { } text
            ? Warn(plan, text)
            : plan;

    private static HostPlan Warn(HostPlan plan, string text) => plan with { Warnings = [.. (plan.Warnings ?? []).Union([text])] };
}
