using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Releases;

namespace VersionManager.ProxyService.Upgrades;

/// <summary>What an attempt's failure means for the next attempt.</summary>
internal static class UpgradeFailures
{
    /// <summary>Whether another attempt would fail in the same way.</summary>
    public static bool IsFinal(ProblemCode code) =>
        code
            is ProblemCode.VersionObsolete
                or ProblemCode.VersionWithdrawn
                or ProblemCode.ReleaseExpired
                or ProblemCode.InvalidRelease
                or ProblemCode.ReleaseConflict
                or ProblemCode.ReleaseTampered
                or ProblemCode.ReleaseUnsigned
                or ProblemCode.ReleaseUntrusted
                or ProblemCode.ReleaseNotFound
                or ProblemCode.MigrationFailed
                or ProblemCode.PortNotAllowed
                or ProblemCode.IsolationUnsupported;

    /// <summary>Whether a change of the node's allowed signers can fix it.</summary>
    public static bool LacksTrust(ProblemCode code) => code is ProblemCode.ReleaseUnsigned or ProblemCode.ReleaseUntrusted;

    /// <summary>
    /// Whether only a source was missing: another node, or the same one when it answers again, can help. A release that came
    /// whole but does not start, is not healthy or has expired is the same from every node: only an operator begins that again.
    /// </summary>
    public static bool LacksSource(UpgradeRecord record) => LacksSource(record.Failure, record.Info.Steps);

    /// <summary>The same, for a failure that is not in the record yet.</summary>
    public static bool LacksSource(ProblemCode? failure, IReadOnlyList<UpgradeStepInfo> steps) =>
        failure switch
        {
            ProblemCode.PeerUnreachable or ProblemCode.SourceBusy or ProblemCode.ReleaseNotFound => true,
            // Another node may have the release as its publisher signed it.
            { } code when ReleaseAdmission.IsOfTheSource(code) => true,
            ProblemCode.DeadlineExceeded => steps.Any(step =>
                step is { Step: UpgradeStep.Copy or UpgradeStep.Sync, State: UpgradeState.Failed }
            ),
            _ => false,
        };
}
