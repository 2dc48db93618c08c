using VersionManager.Recipes.Mysql.Servers;

namespace VersionManager.Recipes.Mysql.Verifying;

/// <summary>What the comparison asks MySQL and MariaDB in different ways.</summary>
/// <param name="Kinds">The objects of the catalog.</param>
/// <param name="IsUsableIndex">A condition on information_schema.statistics.</param>
/// <param name="AllowManyRanges">Keeps a lookup of many rows from becoming a scan.</param>
/// <param name="UncountedChanges">Selects values that change with those statements on the catalog that have no counter.</param>
/// <param name="Committed">The file and offset up to which queries see the binary log, once the commits have ended.</param>
/// <param name="Committing">The commits that may be logged but not yet visible, as in gtid_owned.</param>
internal sealed record VerifierDialect(
    ObjectKind[] Kinds,
    string IsUsableIndex,
    string AllowManyRanges,
    string UncountedChanges,
    Func<Session, string[]> Committed,
    Func<Session, string> Committing
)
{
    private static readonly VerifierDialect Mysql = new(
        ObjectKind.OfMysql,
        "is_visible = 'YES'",
        "SET range_optimizer_max_mem_size = 0",
        "DO 0",
        server => server.LogStatus[0],
        server => server.Global("gtid_owned")
    );

    private static readonly VerifierDialect MariaDb = new(
        ObjectKind.OfMariaDb,
        // It cannot look rows up in a long UNIQUE index, which is the only kind of hash that has a collation.
        "ignored = 'NO' AND (index_type <> 'HASH' OR collation IS NULL)",
        "SET optimizer_max_sel_arg_weight = 0, optimizer_max_sel_args = 1000000",
        // SET PASSWORD and SET DEFAULT ROLE count as any other SET.
        "SELECT 'accounts', SUM(CRC32(CONCAT(user, host, priv))) FROM mysql.global_priv",
        server => server.Committed(),
        _ => ""
    );

    public static VerifierDialect Of(Session server) => server.Dialect.Choose(() => Mysql, () => MariaDb);
}
