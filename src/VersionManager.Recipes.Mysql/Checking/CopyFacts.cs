using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Cutovers;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Copying;
using VersionManager.Recipes.Mysql.Instance;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Mysql.Checking;

/// <summary>Why everything must be copied, why that copy must be logical if so, and what it needs.</summary>
internal sealed record FullCopy(string Reason, string? Obstacle, long Bytes, long FreeBytes)
{
    /// <summary>For MariaDB: the tables outside InnoDB, and how long the copy may lock them.</summary>
    public (List<string> Tables, int Seconds)? Lock { get; init; }

    /// <summary>The bytes that must stay free.</summary>
    public long Reserve { get; init; } = PhysicalCopy.Reserve;
}

/// <summary>How the target gets the data: by replication, unless there is a full copy.</summary>
internal sealed record CopyFacts(string TargetName, LogicalLimits? Limits, FullCopy? Copy, bool IsForward = true)
{
    private const string WithoutSnapshots = $"SELECT {Catalog.TableName} FROM ({Catalog.UserTables} AND engine <> 'InnoDB') t";

    public static readonly Rule RollbackCannotCopy = Rule.Warning(
        Harm.None,
        "A rollback that copies everything will fail because of {objects}"
    );
    public static readonly Rule RollbackRunsCode = Rule.Warning(
        Harm.None,
        "A rollback that copies everything will be refused. {reason}"
    );
    public static readonly Rule LogicalCopyImpossible = Rule.Refusal(
        "The copy is logical, because {reason}. It cannot take {objects}"
    );
    public static readonly Rule CopyIsLogical = Rule.Warning(
        Harm.None,
        "The copy is logical, because {reason}.",
        "A physical copy is faster, and lets schema changes continue."
    );
    public static readonly Rule NoSpaceForCopy = Rule.Refusal(
        "{target} needs {size} of free space for the copy.",
        $"Free some, or grant another disk with {FrontEnd.Current.GrantFolder}."
    );

    public static readonly Rule CopyLocksTables = Rule.Warning(
        Harm.None,
        "The copy blocks writes to these tables, and fails if that takes more than {seconds} s: {tables}.",
        "MYSQL_LOCK_SECONDS sets that limit."
    );

    /// <summary>Of an upgrade.</summary>
    public FollowFacts? Following { get; init; }

    /// <summary>What the dump of a logical copy would run. The other methods open no such view.</summary>
    public Finding[] OfDump { get; init; } = [];

    public CopyMethod Method =>
        Copy switch
        {
            null => CopyMethod.Followed,
            { Obstacle: null } => CopyMethod.Physical,
            _ => CopyMethod.Logical,
        };

    /// <summary>The reason is why everything must be copied, or null.</summary>
    public static CopyFacts Observe(ServerPair servers, string? reason)
    {
        FullCopy? copy = reason is null ? null : ObserveFullCopy(servers, reason);
        // The way back is a logical copy whenever replication has broken.
        bool hasLimits = copy?.Obstacle is not null || servers.Cutover.IsForward;
        return new(servers.Target.Name, hasLimits ? LogicalLimits.Observe(servers) : null, copy, servers.Cutover.IsForward)
        {
            Following = servers.Cutover.IsForward ? FollowFacts.Observe(servers, copy?.Bytes ?? 0) : null,
            OfDump = hasLimits ? InvokerViews.CheckDump(servers.Source) : [],
        };
    }

    public List<Finding> Check()
    {
        string[] limits = Limits?.Describe() ?? [];
        List<Finding> findings = [.. Following?.Check() ?? []];
        if (Copy?.Obstacle is not string obstacle)
            findings.AddRange(limits.Select(limit => RollbackCannotCopy.Of(limit)));
        else if (limits is not [])
            findings.Add(LogicalCopyImpossible.Of(obstacle, string.Join(" Nor can it take ", limits)));
        else if (IsForward)
            findings.Add(CopyIsLogical.Of(obstacle));
        findings.AddRange(Method == CopyMethod.Logical ? OfDump : OfDump.Select(code => RollbackRunsCode.Of(code.Message)));
        if (Copy?.Lock is var (tables, seconds))
            findings.AddRange(CopyLocksTables.IfAny(tables, seconds));
        if (Copy is not null && Copy.FreeBytes < Copy.Bytes + Copy.Reserve)
            findings.Add(NoSpaceForCopy.Of(TargetName, CopyMeter.Size(Copy.Bytes + Copy.Reserve)));
        return findings;
    }

    public Finding[] Describe() =>
        [
            .. DescribeCopy().Select(text => Finding.Fact(PlanTopic.Copy, text)),
            Finding.Fact(PlanTopic.Pause, "The last writes are applied and compared, and auto-increment values are copied."),
            Finding.Fact(PlanTopic.Clients, "All clients are disconnected, also those on the socket."),
            Finding.Fact(PlanTopic.Rollback, DescribeRollback()),
        ];

    private string DescribeRollback()
    {
        if (!IsForward)
            return "The newer version keeps its data, but does not follow.";
        return Following?.Check() is [_, ..]
            ? "A rollback will not be quick, or will be refused: see the warnings."
            : "The old version follows the new one, so a rollback only catches up.";
    }

    private static FullCopy ObserveFullCopy(ServerPair servers, string reason)
    {
        var physical = PhysicalCopy.For(servers);
        string? obstacle = physical.FindObstacle();
        // A cutover stops a running rebuild, which frees that space.
        long free =
            Files.FreeBytes(servers.TargetState.Data)
            + (servers.Cutover.IsForward ? 0 : new DataExchange(servers.TargetState).BuiltBytes);
        return new(reason, obstacle, obstacle is null ? physical.Size : Catalog.Size(servers.Source), free)
        {
            Reserve = Math.Max(PhysicalCopy.Reserve, servers.Cutover.IsForward ? 0 : new FollowerDisk(servers).Space.Reserve),
            Lock = servers.Dialect.LockedEngines is []
                ? null
                : (servers.Source.Column(WithoutSnapshots), Options.LockSeconds.Number(servers.Hook)),
        };
    }

    private string[] DescribeCopy()
    {
        if (Copy is null)
            return [$"{TargetName} catches up by replication."];
        string effect = Copy switch
        {
            { Obstacle: null, Lock.Seconds: int seconds } => $"At the end, commits wait briefly, {seconds} s at most.",
            { Obstacle: null } => "Writes and schema changes continue meanwhile.",
            { Lock: null } when IsForward => "Events, schema changes and grants wait until the copy ends.",
            _ => "A schema change can make the copy fail.",
        };
        string how = Copy.Obstacle is null ? "as files" : "row by row";
        return [Copy.Reason, $"About {CopyMeter.Size(Copy.Bytes)} will be copied {how}, and then compared.", effect];
    }
}
