using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Copying;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Rules;

namespace VersionManager.Recipes.Mysql.Checking;

/// <summary>Why everything must be copied, why that copy must be logical if so, and what it needs.</summary>
internal sealed record FullCopy(string Reason, string? Obstacle, List<string> Unparsable, long Bytes, long FreeBytes)
{
    /// <summary>For MariaDB: the tables outside InnoDB, and how long the copy may lock them.</summary>
    public (List<string> Tables, int Seconds)? Lock { get; init; }
}

/// <summary>How the target gets the data: by replication, unless there is a full copy.</summary>
internal sealed record CopyFacts(string TargetName, LogicalLimits? Limits, FullCopy? Copy)
{
    private const string WithoutSnapshots = $"SELECT {Catalog.TableName} FROM ({Catalog.UserTables} AND engine <> 'InnoDB') t";

    public static readonly Rule RollbackCannotCopy = Rule.Warning(
        "A rollback that copies everything will fail because of {objects}"
    );
    public static readonly Rule LogicalCopyImpossible = Rule.Refusal(
        "The copy is logical, because {reason}. It cannot take {objects}"
    );
    public static readonly Rule CopyIsLogical = Rule.Warning(
        "The copy is logical, because {reason}.",
        "In MySQL, events, schema changes and grants wait until it ends. In MariaDB, a schema change makes it fail."
    );
    public static readonly Rule UnparsableProgram = Rule.Refusal(
        "{target} cannot parse these stored programs: {programs}.",
        "Quote its reserved words, and replace statements that it lacks, such as SHOW SLAVE STATUS."
    );
    public static readonly Rule NoSpaceForCopy = Rule.Refusal("{target} needs {size} of free space for the copy.");

    public static readonly Rule CopyLocksTables = Rule.Warning(
        "The copy blocks writes to these tables, and fails if that takes more than {seconds} s: {tables}.",
        "MYSQL_LOCK_SECONDS sets that limit."
    );

    public static CopyFacts Observe(ServerPair servers, string? reason, string? obstacle) =>
        new(
            servers.Target.Name,
            // The way back is a logical copy whenever replication has broken.
            obstacle is not null
            || servers.Cutover.IsForward
                ? LogicalLimits.Observe(servers.Source, servers.Hook)
                : null,
            reason is null
                ? null
                : new(
                    reason,
                    obstacle,
                    StoredPrograms.FindUnparsable(servers.Source, servers.Target),
                    obstacle is null ? PhysicalCopy.For(servers).Size : Catalog.Size(servers.Source),
                    Files.FreeBytes(servers.TargetState.Data)
                )
                {
                    Lock =
                        servers.Dialect.LockedEngines.Length > 0
                            ? (servers.Source.Column(WithoutSnapshots), Options.LockSeconds.Number(servers.Hook))
                            : null,
                }
        );

    public Finding[] Check()
    {
        string[] limits = Limits?.Describe() ?? [];
        Finding[] method =
            Copy?.Obstacle is not string obstacle ? [.. limits.Select(limit => RollbackCannotCopy.Of(limit))]
            : limits is [] ? [CopyIsLogical.Of(obstacle)]
            : [LogicalCopyImpossible.Of(obstacle, string.Join(" Nor can it take ", limits))];
        if (Copy is null)
            return method;
        long needed = Copy.Bytes + PhysicalCopy.Reserve;
        Finding[] space = Copy.FreeBytes < needed ? [NoSpaceForCopy.Of(TargetName, CopyMeter.Size(needed))] : [];
        Finding[] locks = Copy.Lock is var (tables, seconds) ? CopyLocksTables.IfAny(tables, seconds) : [];
        return [.. method, .. locks, .. UnparsableProgram.IfAny(Copy.Unparsable, TargetName), .. space];
    }

    public string Describe() =>
        Copy is null
            ? $"{TargetName} catches up by replication."
            : $"{Copy.Reason} About {CopyMeter.Size(Copy.Bytes)} will be copied."
                + (
                    Copy is { Obstacle: null, Lock.Seconds: int seconds }
                        ? $" At the end, commits wait briefly, {seconds} s at most."
                        : ""
                );
}
