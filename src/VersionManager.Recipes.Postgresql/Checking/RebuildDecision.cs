using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Postgresql.Copying;
using VersionManager.Recipes.Postgresql.Settings;

namespace VersionManager.Recipes.Postgresql.Checking;

/// <summary>Judges the rebuild of a follower, which copies like a rollback but moves no client.</summary>
internal static class RebuildDecision
{
    public static readonly Rule CannotFollow = Rule.Refusal("version {version} cannot follow, because {obstacle}");
    public static readonly Rule RebuildDuringCopy = Rule.Refusal(
        "another copy from the active version is in progress",
        "(wait for it, or cancel it)"
    );
    public static readonly Rule RebuildFailed = Rule.Refusal(
        "The rebuild of version {version} has failed: {error}.",
        $"{FrontEnd.Current.Rebuild} starts another."
    );
    public static readonly Rule RollbackWillBeRefused = Rule.Warning(Harm.None, "A rollback will be refused: {cause}");

    private static readonly Rule[] OfSwitchOnly =
    [
        AccessDecision.TargetAdmitsEverybody,
        AccessDecision.TargetIgnoresPatterns,
        AccessDecision.TargetRejectsRules,
        CopyDecision.CountersRepeat,
        CopyDecision.StoredWalPositions,
        DatabaseDecision.PauseCopyTooLarge,
        DatabaseDecision.ViolatedCheckInPause,
        Guard.ChangedMeaning,
        Guard.WeakerAccess,
        Guard.WeakerDurability,
        ServerDecision.PreparedTransaction,
        ServerDecision.RoleLockedOut,
        ServerDecision.SettingNotCopied,
        SettingsDecision.HostSocketCloses,
        StandbyDecision.ApplyDelay,
        StandbyDecision.PhysicalSlotLost,
        StandbyDecision.ForeignReplica,
    ];

    public static Finding[] Obstacles(string older, string? obstacle, bool hasOtherCopy) =>
        [.. CannotFollow.When(obstacle is not null, older, obstacle), .. RebuildDuringCopy.When(hasOtherCopy)];

    /// <summary>What stops only the switch must not keep the older version from following.</summary>
    public static Finding Relax(Finding finding)
    {
        if (finding.Id == DatabaseDecision.StoredLexemes.Id)
            return Finding.Note(finding.Message) with { Database = finding.Database };
        return OfSwitchOnly.Any(rule => rule.Id == finding.Id) ? RollbackWillBeRefused.Of(finding.Message) : finding;
    }
}
