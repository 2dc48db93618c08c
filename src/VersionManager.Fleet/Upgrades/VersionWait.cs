using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet.Upgrades;

/// <summary>Decides when the wait for one version on one node is over.</summary>
/// <param name="node">The node.</param>
/// <param name="key">The version.</param>
/// <param name="fleetGeneration">The version's highest tombstone generation on the nodes that are waited for.</param>
internal sealed class VersionWait(VmNode node, ReleaseKey key, Lazy<Task<int>> fleetGeneration)
{
    /// <summary>Whether the version is only a shadow here, so that no upgrade follows.</summary>
    public async Task<bool> IsShadowAsync(CancellationToken cancellation) =>
        await node.Client.FindVersionAsync(key.Application, key.Version, cancellation).ConfigureAwait(false)
            is not { State: AppVersionState.Running or AppVersionState.Upgrading }
        && (await node.Client.FindShadowAsync(key.Application, cancellation).ConfigureAwait(false))?.Version == key.Version;

    /// <summary>Whether the version's settled upgrade, or the lack of one, is the result.</summary>
    /// <exception cref="NodeException">The version was ended before it came to this node.</exception>
    public async Task<bool> AcceptsAsync(IReadOnlyList<AppUpgrade> upgrades, CancellationToken cancellation)
    {
        if (upgrades is [var upgrade, ..])
            return !upgrade.IsRolledBack || !await IsReturningAsync(cancellation).ConfigureAwait(false);
        AppVersionInfo? known = await node
            .Client.FindVersionAsync(key.Application, key.Version, cancellation)
            .ConfigureAwait(false);
        if (known is not { State: AppVersionState.Withdrawn or AppVersionState.Obsolete })
            return known?.State == AppVersionState.Running;
        if (known.State == AppVersionState.Withdrawn && await IsReturningAsync(cancellation).ConfigureAwait(false))
            return false;
        string fate = known.State == AppVersionState.Withdrawn ? "was withdrawn" : "is obsolete";
        throw NodeErrorKind.UpgradeFailed.At(node.Name, $"{key} {fate}: {known.Reason}");
    }

    /// <summary>Whether a gate can still withdraw the version.</summary>
    public async Task<bool> IsInRolloutAsync(CancellationToken cancellation) =>
        (await node.Client.GetRolloutsAsync(cancellation).ConfigureAwait(false)).Any(status =>
            status.Application == key.Application
            && status.Record?.Open() is RolloutRecord { IsOpen: true } record
            && record.Version == key.Version
        );

    // Withdrawals have odd generations. A node keeps its old result until it has heard of the next publication.
    private async Task<bool> IsReturningAsync(CancellationToken cancellation) =>
        await fleetGeneration.Value.ConfigureAwait(false) is > 0 and var highest
        && highest % 2 == 0
        && await node.Client.GetGenerationAsync(key, cancellation).ConfigureAwait(false) <= highest;
}
