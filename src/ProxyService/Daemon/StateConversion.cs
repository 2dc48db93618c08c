using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Upgrades;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Daemon;

/// <summary>Brings an earlier release's state into the current form, once the daemon has locked the data folder.</summary>
/// <remarks>Each write is atomic, and the next start repeats those that a power cut prevented. Only <c>state/*.json</c> may be
/// replaced here, because that is what a failed <c>Install-VmNode</c> restores for the previous daemon.</remarks>
internal sealed class StateConversion(VersionTable versions, ReleaseStore releases, UpgradeTable upgrades)
{
    public void Run()
    {
        MarkServedReleases();
        versions.SaveIfOutdated();
    }

    /// <summary>904ad65 did not record that a version has served, which protects its release from being replaced.</summary>
    private void MarkServedReleases()
    {
        foreach (ReleaseKey key in releases.All.Keys)
        {
            VersionState state = versions.View.StateOf(key);
            // After a rollback, the successful upgrade may be that of an earlier release of the version.
            if (state.ShallRun || (state.Mark is null && upgrades.Find(key) is { Info.State: UpgradeState.Succeeded }))
                releases.SetServed(key);
        }
    }
}
