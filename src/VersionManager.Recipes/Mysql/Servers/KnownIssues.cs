namespace VersionManager.Recipes.Mysql.Servers;

/// <summary>A bug of some versions of MySQL, or a step that an upgrade to them needs.</summary>
/// <param name="Affects">Whether a version has it.</param>
/// <param name="Condition">Selects the source's objects that it concerns, or is null if the recipe takes care of it.</param>
/// <param name="IsFatal">Whether the check refuses the switch, or only warns.</param>
/// <param name="Text">Continues "MySQL 8.0.x", and is followed by the objects.</param>
/// <param name="Source">Where it is described.</param>
internal sealed record KnownIssue(Func<Version, bool> Affects, string? Condition, bool IsFatal, string Text, string Source);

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

    public static readonly KnownIssue[] All =
    [
        new(
            version => version.Minor > 0,
            PartitionedByPrefix,
            IsFatal: true,
            "cannot partition by a key with a column prefix. Leave such columns out of PARTITION BY KEY in",
            "https://dev.mysql.com/worklog/task/?id=13588"
        ),
        new(
            version => version == new Version(8, 0, 38) || version == new Version(8, 4, 1),
            "SELECT CONCAT(COUNT(*), ' tables') FROM information_schema.innodb_tables HAVING COUNT(*) > 8000",
            IsFatal: true,
            "may not start again with more than 8000 tables. Install its next minor version, because the server has",
            "https://dev.mysql.com/doc/relnotes/mysql/8.0/en/news-8-0-38.html"
        ),
        new(
            version => version < new Version(8, 0, 37),
            ChangedInstantly,
            IsFatal: false,
            "can recover a clone wrongly if columns are moved instantly during the copy. Postpone such changes of",
            $"{Percona}/8.0.37-29.html"
        ),
        new(
            version => IsBefore(version, 40, 3),
            ChangedInstantly,
            IsFatal: false,
            "can crash on writes after instant changes of columns, also while it follows. OPTIMIZE TABLE prevents that for",
            $"{Percona}/8.0.40-31.html"
        ),
        new(
            // Only Percona Server is known to have the fix, in both series.
            _ => true,
            Keyless,
            IsFatal: false,
            "can stop replicating a table without a key, and the pause compares it as a whole. Add a primary key to",
            $"{Percona}/8.0.41-32.html"
        ),
        new(
            version => version < new Version(8, 0, 32),
            "SELECT REPLACE(name, '/', '.') FROM information_schema.innodb_tables WHERE instant_cols > 0",
            IsFatal: false,
            "can corrupt tables that got a column instantly before 8.0.29. Run OPTIMIZE TABLE on",
            $"{Percona}/8.0.32-24.html"
        ),
        new(
            _ => true,
            null,
            IsFatal: false,
            "can lose rows when it rebuilds a table in place, so the verifier compares every altered table again",
            $"{Percona}/8.0.42-33.html"
        ),
        new(
            version => version is { Minor: 4, Build: 9 or 10 } or { Minor: 0, Build: 46 },
            null,
            IsFatal: false,
            "rejects wide tables that earlier versions accept, so copies run without innodb_strict_mode",
            "https://docs.percona.com/percona-server/8.4/release-notes/8.4.11-11.html"
        ),
        new(
            MisjudgesSpatialIndexes,
            null,
            IsFatal: false,
            "can take a spatial index for corrupt in CHECK TABLE, so the verifier does not run that on its table",
            $"{Percona}/8.0.42-33.html"
        ),
        new(
            version => version >= new Version(8, 4, 4),
            null,
            IsFatal: false,
            "needs spatial indexes built again after an upgrade, which every copy does",
            "https://dev.mysql.com/doc/en/upgrading-from-previous-series.html"
        ),
    ];

    public static bool MisjudgesSpatialIndexes(Version version) => IsBefore(version, 42, 5);

    /// <summary>The function runs a condition.</summary>
    public static IEnumerable<(bool IsFatal, string Message)> Find(Version[] versions, Func<string, List<string>> query) =>
        from issue in All
        let version = versions.FirstOrDefault(issue.Affects)
        where version is not null && issue.Condition is not null
        let objects = query(issue.Condition!)
        where objects.Count > 0
        select (issue.IsFatal, $"MySQL {version} {issue.Text}: {Names.List(objects)}. See {issue.Source}");

    private static bool IsBefore(Version version, int in80, int in84) => version.Build < (version.Minor == 0 ? in80 : in84);
}
