using MySqlConnector;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Mysql.Copying;

internal sealed class MysqlLogicalCopy(Options options, Hook request, Server from, Server to)
    : LogicalCopy(options, request, from, to)
{
    private const string StandIn = """
        REPLACE mysql.user SET host = @host, user = @user, select_priv = 'Y', execute_priv = 'Y', account_locked = 'Y'
        """;

    protected override Tool Dump => Options.Client("mysqldump", From).With("--set-gtid-purged=OFF", "--column-statistics=0");

    protected override void Copy(CopyMeter meter)
    {
        string gtids = TakeSnapshot();
        // These come first, because events need their time zones.
        CopyTables(Catalog.SystemTables, meter);
        Privileges.Translate(Source, Target);
        Target.Execute($"SET GLOBAL partial_revokes = {Source.Global("partial_revokes")}");
        AddDefiners(StandIn);
        CopyReferenceSystems();
        Restore(DumpDefinitions("--skip-triggers", "--routines", "--events"));
        CopyTables($"{Catalog.SystemTables} AND table_name = 'user'", meter);
        string triggers = DumpTriggers();
        ColumnProbe.AssertEqual(From, Target);
        // The way back must not hold up events and migrations. It fails if they rewrite a table.
        if (!new Cutover(Request).IsForward)
        {
            Source.Execute("UNLOCK INSTANCE");
            AfterTable = "ROLLBACK TO s";
        }
        foreach (string[] table in CopyTables(Catalog.UserTables, meter))
            Target.Execute($"ANALYZE TABLE {Session.Identifier(table)}");
        Restore(triggers);
        const string Histograms = """
            SELECT schema_name, table_name, column_name, histogram->>'$."number-of-buckets-specified"'
            FROM information_schema.column_statistics
            """;
        foreach (string[] row in Source.Rows(Histograms))
            Target.Execute(
                $"ANALYZE TABLE {Session.Identifier(row[..2])} "
                    + $"UPDATE HISTOGRAM ON {Session.Identifier(row[2])} WITH {row[3]} BUCKETS"
            );
        foreach (
            string schema in Source.Column("SELECT schema_name FROM information_schema.schemata_extensions WHERE options <> ''")
        )
            Target.Execute($"ALTER SCHEMA {Session.Identifier(schema)} READ ONLY = 1");
        Target.Execute("SET GLOBAL gtid_purged = ?", gtids);
    }

    // The backup lock delays DDL until the session ends. The read lock delays commits for a moment.
    private string TakeSnapshot()
    {
        // A flush that waits for a long statement blocks that statement's tables, even after its own timeout.
        const string Slow = """
            SELECT 1 FROM information_schema.processlist WHERE command IN ('Query', 'Execute') AND time > 1 AND info IS NOT NULL
                AND state <> 'User lock'
            """;
        Source.Execute("SET lock_wait_timeout = 1");
        Waiting.Until(
            () => Source.Value(Slow) == "" && Source.TryExecute(MySqlErrorCode.LockWaitTimeout, "FLUSH TABLES WITH READ LOCK"),
            TimeSpan.FromMinutes(5),
            "Long statements or table locks still prevent a snapshot"
        );
        Source.Execute("LOCK INSTANCE FOR BACKUP; START TRANSACTION WITH CONSISTENT SNAPSHOT; SAVEPOINT s");
        string gtids = Source.Executed;
        RefusePreparedTransactions(Source);
        Source.Execute("UNLOCK TABLES; SET lock_wait_timeout = 3600");
        return gtids;
    }

    private void CopyReferenceSystems()
    {
        const string Systems = """
            SELECT CONCAT(srs_id, ' NAME ', QUOTE(srs_name), ' DEFINITION ', QUOTE(definition),
                IFNULL(CONCAT(' ORGANIZATION ', QUOTE(organization), ' IDENTIFIED BY ', organization_coordsys_id), ''),
                IF(description IS NULL, '', CONCAT(' DESCRIPTION ', QUOTE(description)))),
                organization <=> 'EPSG', srs_id, srs_name
            FROM information_schema.st_spatial_reference_systems WHERE srs_id > 0
            """;
        List<string[]> present = Target.Rows(Systems);
        HashSet<string> known = [.. present.SelectMany(row => (string[])[row[0], $"id {row[2]}", $"name {row[3]}"])];
        foreach (string[] row in Source.Rows(Systems).Where(row => !known.Contains(row[0])))
        {
            // Each server brings its own edition of the EPSG dataset, in which names have moved to other ids.
            if (row[1] != "1" || !(known.Contains($"id {row[2]}") || known.Contains($"name {row[3]}")))
                Target.Execute($"CREATE OR REPLACE SPATIAL REFERENCE SYSTEM {row[0]}");
        }
    }
}
