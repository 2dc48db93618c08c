using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Wire;
using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Stopping;

/// <summary>Rolls back from a version to an older one that still runs. It does not wait for migrations, upgrades or
/// drains.</summary>
internal sealed class VersionRollback(VersionTable versions, StopRunner stops, IGateways gateways, TimeProvider clock)
{
    private const int DrainSeconds = 10;
    private static readonly TimeSpan GatewayTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Begins the rollback. When this returns, messages without a header go to the older version, and the newer one's mark is on
    /// disk. A second rollback is no error, for another node's mark may have come first. Where the newer version does not run, it
    /// is only marked.
    /// </summary>
    /// <exception cref="RefusalException">The version runs here, and no older one does.</exception>
    public async Task<RollBackResult> RunAsync(ReleaseKey from, RollBackRequest request)
    {
        VersionView view = versions.View;
        Version? to = view.Running.Any(key =>
            key.Application == from.Application && key.Version < from.Version && view.Serves(key)
        )
            ? view.DefaultWithout(from)
            : null;
        if (to is null && view.Serves(from) && !(view.NeedsCutover(from) && view.FactsOf(from.Application).Wanted.Count > 1))
        {
            throw new RefusalException(
                ProblemCode.NoOlderVersion,
                $"No version of '{from.Application}' older than {from.Version} runs on this node, to go back to.",
                "Bring an older one up first (New-VmGuest), or retire this one with Stop-AppVersion -Accept StopsApplication."
            );
        }
        VersionState state = view.StateOf(from);
        if (
            state is not (VersionState.Obsolete or VersionState.Withdrawn)
            || (state is VersionState.Withdrawn && request.Obsolete)
        )
        {
            var stop = new StopVersionRequest(
                // No other version has these streams and connections, so they get time to finish.
                DrainSeconds: view.TrafficOf(from.Application).FinishesRequests ? DrainSeconds : 0,
                Obsolete: true,
                RemoveState: false,
                Force: false,
                request.Reason ?? (to is null ? "it was rolled back." : $"it was rolled back to {to}."),
                SkipMigration: true
            )
            {
                FinishRequests = true,
                Signature = request.Signature,
            };
            await stops.StopAsync(from, stop, request.Obsolete ? MarkKind.Obsolete : MarkKind.Withdrawn);
        }
        return new RollBackResult(from.Application, from.Version, to, await MissedSinceAsync(from.Application, to));
    }

    private async Task<DateTimeOffset?> MissedSinceAsync(string application, Version? version)
    {
        using var late = new CancellationTokenSource(GatewayTimeout, clock);
        try
        {
            if (version is not null)
                await gateways.WaitUntilUsedAsync(new ReleaseKey(application, version), late.Token);
            GatewayUsage? usage = await gateways.UsageAsync(application, late.Token);
            return usage?.Versions.FirstOrDefault(known => known.Version == version)?.BehindSince;
        }
        catch (OperationCanceledException)
        {
            // The rollback itself does not depend on the gateway.
            return null;
        }
    }
}
