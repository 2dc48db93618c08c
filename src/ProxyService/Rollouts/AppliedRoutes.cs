using System.Collections.Concurrent;
using VersionManager.Contracts;
using VersionManager.Contracts.Rollouts;
using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Reconciling;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Rollouts;

/// <summary>Lets a status wait until the kernel and the gateway route clients as it says.</summary>
internal sealed class AppliedRoutes(TrafficReconciler reconciler, IGateways gateways, TimeProvider clock)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<string, (Version? Active, CanaryRoute? Canary)> _applied = new();

    public async Task WaitAsync(VersionView view, string application, CancellationToken cancellation)
    {
        (Version? Active, CanaryRoute? Canary) wanted = (view.TrafficOf(application).Active, view.CanaryOf(application));
        if (wanted.Active is null || _applied.GetValueOrDefault(application) == wanted)
            return;

        await Deadline.TryWaitAsync(
            async token =>
            {
                await reconciler.WaitForRoutesAsync(token);
                await gateways.WaitUntilUsedAsync(new ReleaseKey(application, wanted.Active), token);
            },
            Timeout,
            clock,
            cancellation
        );
        _applied[application] = wanted;
    }
}
