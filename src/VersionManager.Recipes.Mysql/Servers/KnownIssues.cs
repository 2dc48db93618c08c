using VersionManager.Contracts.Findings;

namespace VersionManager.Recipes.Mysql.Servers;

/// <summary>What the release notes say about replication and upgrades. Each version is a replica at some time.</summary>
internal static class KnownIssues
{
    private const string Percona = "https://docs.percona.com/percona-server/8.0/release-notes";

    private const string ChangedInstantly = """
        SELECT DISTINCT REPLACE(SUBSTRING_INDEX(name, '#p#', 1), '/', '.') FROM information_schema.innodb_tables
        WHERE total_row_versions > 0
        """;

    private const string Keyless = """
        SELECT CONCAT(table_schema, '.', table_name) FROM information_schema.tables
        WHERE table_type = 'BASE TABLE' AND table_schema NOT IN ('mysql', 'sys', 'performance_schema')
            AND (table_schema, table_name) NOT IN (SELECT table_schema, table_name FROM information_schema.statistics
                WHERE NOT non_unique GROUP BY table_schema, table_name, index_name HAVING MAX(nullable) = '')
        """;

    // Without a list of columns, the primary key partitions the table.
    private const string PartitionedByPrefix = """
        SELECT DISTINCT CONCAT(table_schema, '.', table_name)
        FROM information_schema.partitions JOIN information_schema.statistics USING (table_schema, table_name)
        WHERE partition_method LIKE '%KEY' AND sub_part IS NOT NULL
            AND IFNULL(INSTR(partition_expression, CONCAT('`', column_name, '`')), index_name = 'PRIMARY')
        """;

    // OPTIMIZE TABLE rebuilds in place, which can lose rows in these versions.
    private const string Rebuild = "Run ALTER TABLE name FORCE, ALGORITHM=COPY, which blocks writes, for each of: {tables}.";

    public static readonly Rule PartitionByPrefix = Rule.Refusal(
        "MySQL {version} cannot partition by a key with a column prefix.",
        "Leave such columns out of PARTITION BY KEY in: {tables}. See https://dev.mysql.com/worklog/task/?id=13588"
    );
    public static readonly Rule TooManyTables = Rule.Refusal(
        "MySQL {version} may not start again with more than 8000 tables.",
        "Install its next minor version, because the server has: {tables}. See "
            + "https://dev.mysql.com/doc/relnotes/mysql/8.0/en/news-8-0-38.html"
    );
    public static readonly Rule InstantColumnClone = Rule.Warning(
        Harm.None,
        "MySQL {version} can recover a clone wrongly if columns are moved instantly during the copy.",
        "Postpone such changes of: {tables}. See " + $"{Percona}/8.0.37-29.html"
    );
    public static readonly Rule InstantColumnCrash = Rule.Warning(
        Harm.None,
        "MySQL {version} can crash on writes after instant changes of columns, also while it follows.",
        $"{Rebuild} See {Percona}/8.0.40-31.html"
    );
    public static readonly Rule TableWithoutKey = Rule.Warning(
        Harm.None,
        "MySQL {version} can stop replicating a table without a key, and the pause compares it as a whole.",
        "Add a primary key to: {tables}. See " + $"{Percona}/8.0.41-32.html"
    );
    public static readonly Rule InstantColumnCorruption = Rule.Warning(
        Harm.Loss,
        "MySQL {version} can corrupt tables that got a column instantly before 8.0.29.",
        $"{Rebuild} See {Percona}/8.0.32-24.html"
    );

    /// <summary>The issues that the recipe takes care of.</summary>
    public static readonly (Func<Version, bool> Affects, string Text, string Source)[] Handled =
    [
        (
            _ => true,
            "can lose rows when it rebuilds a table in place, so the verifier compares every altered table again",
            $"{Percona}/8.0.42-33.html"
        ),
        (
            version => version is { Minor: 4, Build: 9 or 10 } or { Minor: 0, Build: 46 },
            "rejects wide tables that earlier versions accept, so copies run without innodb_strict_mode",
            "https://docs.percona.com/percona-server/8.4/release-notes/8.4.11-11.html"
        ),
        (
            MisjudgesSpatialIndexes,
            "can take a spatial index for corrupt in CHECK TABLE, so the verifier does not run that on its table",
            $"{Percona}/8.0.42-33.html"
        ),
        (
            version => version >= new Version(8, 4, 4),
            "needs spatial indexes built again after an upgrade, which every copy does",
            "https://dev.mysql.com/doc/en/upgrading-from-previous-series.html"
        ),
    ];

    private static readonly (Func<Version, bool> Affects, Probe Probe)[] Reported =
    [
        (version => version.Minor > 0, new(PartitionByPrefix, PartitionedByPrefix)),
        (
            version => version == new Version(8, 0, 38) || version == new Version(8, 4, 1),
            new(TooManyTables, "SELECT CONCAT(COUNT(*), ' tables') FROM information_schema.innodb_tables HAVING COUNT(*) > 8000")
        ),
        (version => version < new Version(8, 0, 37), new(InstantColumnClone, ChangedInstantly)),
        (version => IsBefore(version, 40, 3), new(InstantColumnCrash, ChangedInstantly)),
        // Only Percona Server is known to have the fix, in both series.
        (_ => true, new(TableWithoutKey, Keyless)),
        (
            version => version < new Version(8, 0, 32),
            new(
                InstantColumnCorruption,
                "SELECT REPLACE(name, '/', '.') FROM information_schema.innodb_tables WHERE instant_cols > 0"
            )
        ),
    ];

    public static bool MisjudgesSpatialIndexes(Version version) => version.Major == 8 && IsBefore(version, 42, 5);

    /// <summary>The issues that a switch may meet, each with the version that has it. Their probes run on the source.</summary>
    public static IEnumerable<(Probe Probe, Version Version)> Between(Version source, Version target, bool isForward) =>
        from issue in source.Major == 8 ? Reported : []
        // A rollback is not the time for advice.
        where isForward || issue.Probe.Rule.Severity == Severity.Refusal
        let version = isForward && issue.Affects(source) ? source : target
        where issue.Affects(version)
        select (issue.Probe, version);

    private static bool IsBefore(Version version, int in80, int in84) => version.Build < (version.Minor == 0 ? in80 : in84);
}
