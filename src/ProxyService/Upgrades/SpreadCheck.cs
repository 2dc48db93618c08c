using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Contracts.Rollouts;
using VersionManager.ProxyService.Folders;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Upgrades;

/// <summary>Keeps a version that a peer has announced from costing this node's clients their data. An operator's consent
/// covers only the nodes that the command has checked.</summary>
internal sealed class SpreadCheck(UpgradeTable upgrades, VersionTable versions, ReleaseStore store, FolderReport folders)
{
    /// <exception cref="RefusalException">The version must not start.</exception>
    public void Require(Release release)
    {
        VersionView view = versions.View;
        if (
            upgrades.Find(release.Key) is not { IsAnnounced: true }
            || view.StateOf(release.Key).ShallRun
            || view.HoldOf(release.Key) is { Stage: > MemberStage.Waiting }
            || view.TrafficOf(release.Key.Application) is not { IsExclusive: false, Active: { } active }
            || active >= release.Key.Version
            || store.Find(release.Key with { Version = active }) is not { } old
        )
            return;
        IReadOnlyList<FolderInfo> state = old.Manifest.State.Count == 0 ? [] : folders.All(release.Key.Application);
        Finding[] findings = StateRules.Find(release.Manifest, old.Manifest, oldRuns: true, state);
        if (StateRules.AcceptedBy(release.Manifest).Judge(findings).Texts(Severity.Refusal) is [var refusal, ..])
            throw new RefusalException(
                ProblemCode.MigrationFailed,
                $"{release.Key} does not start here by itself, but only with Sync-AppVersion. {refusal}"
            );
    }
}
