namespace VersionManager.Contracts.Findings;

/// <summary>
/// A condition has the same id in all recipes. Where a recipe was released with another id, its warnings and refusals carry
/// both.
/// </summary>
public static class Aliases
{
    /// <summary>The common id for each alias.</summary>
    public static IReadOnlyDictionary<string, string> CommonIds { get; } =
        new Dictionary<string, string>
        {
            ["ChainedReplicas"] = "CascadingReplica",
            ["StandbyWithReplicas"] = "CascadingReplica",
            ["SlowerCopy"] = "CopyIsLogical",
            ["DefaultsDiffer"] = "DefaultsChange",
            ["OutsideServer"] = "ForeignReplica",
            ["ReplicaCannotFollow"] = "ForeignReplica",
            ["HostPackageDiffers"] = "HostVersionDiffers",
            ["UnusableServer"] = "LoginFailsOnHost",
            ["ProgramsNotOnHost"] = "NoHostProgram",
            ["NoWayBack"] = "NoRollback",
            ["NoSuperuserPassword"] = "NoRootPassword",
            ["NoServerOnPort"] = "NoServerAtPort",
            ["NoSpaceToRestore"] = "NoSpaceForCopy",
            ["ExportWithoutSystemd"] = "NoStartAtBoot",
            ["UnitOfOtherProgram"] = "OtherProgram",
            ["DataOutsideState"] = "OutsideStateFolders",
            ["MemberDiffers"] = "ReplicaDiffers",
            ["StandbyDiffers"] = "ReplicaDiffers",
            ["DisconnectedStandby"] = "ReplicaDisconnected",
            ["ImportOfStaleReplica"] = "ReplicaDisconnected",
            ["SourceNotStreaming"] = "NotReplicating",
            ["StaleReplica"] = "NotReplicating",
            ["SettingDiffers"] = "SettingChanges",
            ["SettingsDiffer"] = "SettingChanges",
            ["RemovedVariable"] = "SettingDropped",
            ["NoServerInUnit"] = "UnitNotRunning",
            ["TooOldToImport"] = "UnsupportedVersion",
            ["UnsupportedMajor"] = "UnsupportedVersion",
            ["EnvironmentLost"] = "VariablesLostAtImport",
        };

    /// <summary>The end of a message. The alias comes last, where scripts have always found it.</summary>
    public static string Label(string id) => CommonIds.TryGetValue(id, out string? common) ? $"[{common}] [{id}]" : $"[{id}]";
}
