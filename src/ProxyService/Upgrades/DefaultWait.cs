using VersionManager.Contracts;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Upgrades;

/// <summary>
/// Waits for the default version while it is started again together with an older one, as after a restart of the host. Otherwise
/// clients would write to the older one for some seconds, and the default would have to be migrated again.
/// </summary>
internal sealed class DefaultWait(VersionTable versions, UpgradeOptions options, TimeProvider clock)
{
    /// <summary>Returns when the default version serves, is the given one or an older one, or the timeout expires.</summary>
    /// <param name="key">The version that runs already.</param>
    /// <param name="cancellation">Cancels the operation.</param>
    public Task WaitAsync(ReleaseKey key, CancellationToken cancellation) =>
        Deadline.TryWaitAsync(
            token => versions.WaitAsync(view => !IsAwaited(view, key), token),
            options.DefaultVersionTimeout,
            clock,
            cancellation
        );

    private static bool IsAwaited(VersionView view, ReleaseKey key) =>
        view.TrafficOf(key.Application).Active is { } version
        && version > key.Version
        && key with { Version = version } is var newer
        && view.StateOf(newer).ShallRun
        && !view.Running.Contains(newer);
}
