using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Mysql.Copying;

internal sealed class MariaDbLogicalCopy(Options options, Hook request, Server from, Server to)
    : LogicalCopy(options, request, from, to)
{
    // The bits are SELECT and EXECUTE. A role has no host, and must exist so that a dump's definer is not taken for a user.
    private const string StandIn = """
        INSERT IGNORE mysql.global_priv
        VALUES (@host, @user, JSON_OBJECT('access', 1 | 1 << 18, IF(@host = '', 'is_role', 'account_locked'), TRUE))
        """;

    protected override Tool Dump => Options.Client("mariadb-dump", From);

    // No lock stops schema changes but not writes to MyISAM. One that comes in between stops replication or the comparison.
    protected override void Copy(CopyMeter meter)
    {
        const string WithoutSnapshot = "engine IN ('MyISAM', 'Aria')";
        // Views need their functions.
        CopyTables($"{Catalog.SystemTables} AND table_name = 'proc'", meter);
        AddDefiners(StandIn);
        // CREATE VIEW can run them, which must not be as this account. The table is copied again below.
        Target.Execute("UPDATE mysql.proc SET security_type = 'DEFINER' WHERE type <> 'PROCEDURE' AND db <> 'sys'");
        // The check may be long ago.
        Request.Consent.Judge(InvokerViews.CheckDump(Source)).Require();
        Restore(DumpDefinitions("--skip-triggers"));
        string triggers = DumpTriggers();
        ColumnProbe.AssertEqual(From, Target);
        string applied = Source.Global("gtid_slave_pos");
        List<string[]> tables =
        [
            .. Source.Rows(Catalog.SystemTables),
            .. Source.Rows($"{Catalog.UserTables} AND {WithoutSnapshot}"),
        ];
        string[] place = CopyLocked(tables, meter);
        string position = Source.PositionAt(place, applied);
        foreach (string[] table in CopyTables($"{Catalog.UserTables} AND engine = 'InnoDB'", meter))
            Target.Execute($"ANALYZE TABLE {Session.Identifier(table)}");
        Restore(triggers);
        Target.Execute("SET GLOBAL gtid_slave_pos = ?", position);
    }

    // Begins the snapshot, and returns its place in the binary log. The rows wait in a file, which keeps the lock short.
    private string[] CopyLocked(List<string[]> tables, CopyMeter meter)
    {
        using FileStream file = File.Create(Options.State["tmp/rows"], 1 << 16, FileOptions.DeleteOnClose);
        var spool = new BinaryWriter(file);
        using Session locker = From.Open();
        TableCopy[] copies = [.. tables.Select(table => new TableCopy(locker, Target, table[0], table[1]))];
        var limit = LockLimit.Lock(locker, tables, Request, Killed);
        Source.Execute("START TRANSACTION WITH CONSISTENT SNAPSHOT; SAVEPOINT s");
        string[] place = Source.Committed();
        RefusePreparedTransactions(Source);
        UInt128[] digests = [.. copies.Select(copy => copy.Read(Count, spool.Write))];
        locker.Execute("UNLOCK TABLES");
        Array.ForEach(copies, copy => copy.Clear());
        file.Position = 0;
        for (var reader = new BinaryReader(file); file.Position < file.Length; )
            Target.Execute(reader.ReadString());
        foreach ((TableCopy copy, UInt128 digest) in copies.Zip(digests))
            copy.Verify(digest);
        // A table's metadata lock would make its schema changes wait, and all queries behind them.
        AfterTable = "ROLLBACK TO s";
        return place;

        void Count(int bytes)
        {
            meter.Add(bytes);
            limit.Check();
        }
    }
}
