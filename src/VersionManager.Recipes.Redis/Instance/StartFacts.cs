using VersionManager.Contracts.Findings;

namespace VersionManager.Recipes.Redis.Instance;

/// <summary>Data files that a start script has put beside the server's own.</summary>
/// <param name="Added">Those that no server of this version has seen. A snapshot comes first.</param>
/// <param name="Snapshot">The path of the snapshot.</param>
/// <param name="OldLog">That of an append-only file from before Redis 7.</param>
/// <param name="LogFolder">That of the folder with newer ones.</param>
/// <param name="StartsFromLog">Whether the server loads an append-only file, and not the snapshot.</param>
/// <param name="HasManifest">Whether that folder has data.</param>
/// <param name="IsModeKnown">Whether the configuration, or a folder that this recipe wrote, tells which kind is current.</param>
/// <param name="HasScripts">Whether an added old file has scripts instead of their effects.</param>
internal sealed record AddedData(
    string[] Added,
    string Snapshot,
    string OldLog,
    string LogFolder,
    bool StartsFromLog,
    bool HasManifest,
    bool IsModeKnown,
    bool HasScripts
)
{
    public static readonly Rule AofIgnored = Rule.Refusal(
        "With 'appendonly no', the server would ignore {file}.",
        "Remove that file, or state 'appendonly yes'."
    );
    public static readonly Rule SnapshotIgnored = Rule.Refusal(
        "The server would load its append-only file and ignore {snapshot}.",
        "Remove one of them: the append-only file is {file}, or the folder {folder}."
    );
    public static readonly Rule OldAofIgnored = Rule.Refusal(
        "The server would load {folder} and ignore {file}.",
        "Remove one of them."
    );
    public static readonly Rule AofWithScripts = Rule.Refusal(
        "{file} has scripts.",
        "Have the server that wrote it rewrite its append-only file, and copy that before another script runs."
    );

    public Finding? FindConflict() =>
        Added is not [string first, ..] ? null
        : !StartsFromLog ? (first == Snapshot ? null : AofIgnored.Of(first))
        : first == Snapshot && (Added.Length == 1 || !IsModeKnown)
            ? SnapshotIgnored.Of(first, Path.GetFileName(OldLog), LogFolder)
        : !Added.Contains(OldLog) ? null
        : HasManifest ? OldAofIgnored.Of(LogFolder, OldLog)
        : HasScripts ? AofWithScripts.Of(OldLog)
        : null;
}

/// <summary>A start with nothing to load. Data may be in a file of another name, or in the configuration's 'dir'.</summary>
internal sealed record EmptyStart(
    string Data,
    string? OtherFile,
    bool IsFirst,
    bool StartsFromLog,
    bool HasPredecessor,
    string Dir,
    bool DirHasData,
    bool DirMayHaveData
)
{
    private const string CopyIt =
        "Copy the data to {state} in a start script, or remove 'dir' from the configuration to start empty.";

    public static readonly Rule MisnamedData = Rule.Refusal(
        "The server would ignore {file} and start empty.",
        "Rename it, or set dbfilename, appendfilename or appenddirname."
    );
    public static readonly Rule DataLeftInDir = Rule.Refusal("'dir {folder}' has data that this version would not load.", CopyIt);
    public static readonly Rule UnreadableDir = Rule.Refusal(
        "'dir {folder}' may have data, which the release's user cannot read.",
        CopyIt
    );

    public IEnumerable<Finding> Check() =>
        // A server without persistence has no file of its own after a crash.
        OtherFile is not null
        && (IsFirst || StartsFromLog)
            ? [MisnamedData.Of(OtherFile)]
        // Any later version gets its data from its predecessor.
        : !IsFirst || HasPredecessor ? []
        : DirHasData ? [DataLeftInDir.Of(Dir, Data)]
        : DirMayHaveData ? [UnreadableDir.Of(Dir, Data)]
        : [];
}
