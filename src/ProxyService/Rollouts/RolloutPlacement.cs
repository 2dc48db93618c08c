using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Upgrades;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Rollouts;

/// <summary>Starts the version of a rollout once the record places it here, and reports it if that fails.</summary>
internal sealed class RolloutPlacement(
    OwnAddress self,
    RolloutTable table,
    RolloutExchange exchange,
    VersionTable versions,
    ReleaseStore store,
    UpgradeTable upgrades,
    UpgradeRunner runner,
    TimeProvider clock,
    Random random
)
{
    private const int SourcesPerAttempt = 3;

    private static readonly Backoff Searching = new(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(2));

    /// <summary>Runs until the version has failed, or the node has carried out the rollout's outcome.</summary>
    public async Task RunAsync(RolloutRecord record, CancellationToken cancellation)
    {
        var key = new ReleaseKey(record.Application, record.Version);
        await versions.WaitAsync(IsPlaced, cancellation);
        await versions.RunWhileAsync(
            IsPlaced,
            async token =>
                versions.Apply(
                    key.Application,
                    new TrafficEvent.CanaryFailed(record.Id, await WaitForFailureAsync(key, record.Gates, token))
                ),
            cancellation
        );

        bool IsPlaced(VersionView view) =>
            view.HoldOf(key) is { } hold && hold.Id == record.Id && hold.Allows(MemberStage.Standby);
    }

    private async Task<string> WaitForFailureAsync(ReleaseKey key, GatePolicy gates, CancellationToken cancellation)
    {
        // An earlier publication of the version may still be draining.
        await versions.WaitAsync(view => view.StateOf(key) is not VersionState.Stopping, cancellation);
        for (int attempt = 1; ; attempt++)
        {
            string? source = store.Find(key) is null ? await FindSourceAsync(key.Application, cancellation) : null;
            if (source is not null || store.Find(key) is not null)
            {
                if (Start(key, source) is { } refusal)
                    return refusal;

                UpgradeRecord? upgrade = await upgrades.WaitAsync(key, next => HasOutcome(next, gates), cancellation);
                if (upgrade is null or { Info.State: UpgradeState.Succeeded } or { Info.IsRestart: true })
                    break;
                if (!NeedsSource(upgrade))
                    return upgrade.Info.Reason ?? $"{key} did not start.";
            }

            await Task.Delay(Searching.After(attempt), clock, cancellation);
        }

        await versions.WaitAsync(view => !view.StateOf(key).ShallRun, cancellation);
        return $"An operator stopped {key}.";
    }

    // Crashes after a successful start are for the health checks to judge.
    private static bool HasOutcome(UpgradeRecord? upgrade, GatePolicy gates) =>
        upgrade is not { IsOpen: true, Info.IsRestart: false }
        || (
            upgrade is { Info.State: UpgradeState.Waiting, Failure: not (null or ProblemCode.SourceBusy) }
            && (NeedsSource(upgrade) || upgrade.Info.Attempt > gates.MaxRestarts)
        );

    private static bool NeedsSource(UpgradeRecord upgrade) =>
        upgrade is { Info.State: not UpgradeState.Cancelled, Failure: { } code }
        && UpgradeFailures.LacksSource(upgrade)
        && !ReleaseAdmission.IsOfTheSource(code);

    /// <summary>Returns why the version cannot be started; null if it starts or runs.</summary>
    private string? Start(ReleaseKey key, string? source)
    {
        try
        {
            runner.Request(key, source, isolation: null);
            return null;
        }
        catch (Exception error) when (RefusalException.Of(error) is { } refusal)
        {
            return refusal.Code is ProblemCode.VersionAlreadyRunning or ProblemCode.UpgradeInProgress ? null : refusal.Message;
        }
    }

    // The operator uploads to the members that lead. Random others share the load, and stand in for those.
    private async Task<string?> FindSourceAsync(string application, CancellationToken cancellation)
    {
        RolloutMember[] others = [.. table.Find(application)!.Members.Where(member => member.Address != self.Value)];
        RolloutMember[] leading = [.. others.OrderByDescending(member => member.Stage).Take(1)];
        random.Shuffle(others);
        using var found = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        List<Task<string?>> asked =
        [
            .. others.Take(SourcesPerAttempt - 1).Union(leading).Select(member => AskAsync(member.Address)),
        ];
        await foreach (Task<string?> response in Task.WhenEach(asked))
        {
            if (await response is not { } source)
                continue;
            await found.CancelAsync();
            return source;
        }

        return null;

        async Task<string?> AskAsync(string address) =>
            await exchange.AskAsync(application, address, found.Token) is { HasRelease: true, Record: null } ? address : null;
    }
}
