using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Contracts.Firewalls;
using VersionManager.DataPath.Rules;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Listeners;
using VersionManager.ProxyService.Routes;

namespace VersionManager.ProxyService.Handovers;

/// <summary>Finds the host's output rules that an imported server loses, and the forward rules that stop its clients.</summary>
internal sealed class FirewallBypass(FirewallWarnings warnings, ClientPathChoice paths)
{
    /// <summary>Adds warnings to an import's plan. A port that is open only on loopback stays so in the guest.</summary>
    /// <exception cref="RefusalException">The request does not accept a finding.</exception>
    public async Task<HostPlan> CheckAsync(
        HandoverRequest request,
        HostPlan plan,
        IEnumerable<string> ports,
        CancellationToken cancellation
    )
    {
        OtherFirewalls firewalls = await warnings.RefreshAsync(cancellation);
        List<Finding> findings = [.. firewalls.OutputOf(plan.User ?? "").Findings()];
        if (!paths.HostAccepts(plan))
        {
            IReadOnlySet<ManagedPort> open = ListeningPorts.Find(Environment.ProcessId, [.. ports.Select(ManagedPort.Parse)]);
            findings.AddRange(open.SelectMany(port => firewalls.Of(port).FindLockout()));
        }
        Finding[] judged = Consent.Of(request.Accept).WithFirewallBypass(request.AcceptsFirewallBypass == true).Judge(findings);
        if (judged.Texts(Severity.Refusal) is [_, ..] refusals)
            throw new RefusalException(ProblemCode.HandoverBlocked, string.Join(" ", refusals));
        return judged.Texts(Severity.Warning).Aggregate(plan, Warn);
    }

    private static HostPlan Warn(HostPlan plan, string text) => plan with { Warnings = [.. (plan.Warnings ?? []).Union([text])] };
}
