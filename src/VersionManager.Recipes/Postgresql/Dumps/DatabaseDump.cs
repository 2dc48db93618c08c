using System.Security.Cryptography;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Dumps;

/// <summary>Copies one database by dump and restore, beside the target's own databases.</summary>
/// <param name="servers">The source and the target.</param>
/// <param name="database">A database of the source.</param>
/// <param name="snapshot">An exported snapshot, or null for a database that nobody writes to.</param>
internal sealed class DatabaseDump(ServerPair servers, Database database, string? snapshot = null)
{
    private const string Asynchronous = "SET synchronous_commit = off;\n";

    private Tool SourcePsql => servers.Source.Psql(database.Name);

    private Tool SnapshotPsql =>
        SourcePsql.With(
            "--command=BEGIN ISOLATION LEVEL REPEATABLE READ;"
                + (snapshot is null ? "" : $"SET TRANSACTION SNAPSHOT '{snapshot}'")
        );

    /// <summary>A hash of a dump, without the keys that differ each time.</summary>
    public static string Checksum(TextReader dump)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        while (dump.ReadLine() is string line)
        {
            if (line.Split(' ', 2) is not ["\\restrict" or "\\unrestrict", _])
                hash.AppendData(RawText.Encoding.GetBytes(line + "\n"));
        }
        return Convert.ToHexString(hash.GetHashAndReset());
    }

    /// <summary>A script that creates an empty database like the original, and connects to it.</summary>
    public string CreationScript(string copy) =>
        SourcePsql
            .Set("copy", copy)
            .Set("target_major", servers.Target.Major)
            .Scripts("export-database", "export-extensions")
            .Run();

    public string Definitions(params string[] arguments) => DumpAdapter.Adapt(Dump(arguments).Run(), servers.Target.Major);

    public void Restore(CopyMeter meter)
    {
        Server target = servers.Target;
        target.Load(CreationScript(database.Staged()) + Asynchronous + Definitions("--section=pre-data"));

        // Large tables get sessions of their own. The first session takes everything else.
        List<string> large = snapshot is null || servers.Options.CopyJobs == 1 ? [] : LargeTables();
        List<string[]> parts =
        [
            [.. large.Select(table => $"--exclude-table-data={table}")],
            .. large.Select(t => (string[])[$"--table={t}"]),
        ];
        Concurrently.ForEach(parts, servers.Options.CopyJobs, part => CopyData(part, meter));

        string activity = servers.Hook.Activity!;
        servers.Hook.Progress(meter.Fraction, $"{activity}: building indexes");
        using RunningTool loader = target.Loader(database.Staged()).With("--file=-").Start();
        loader.Write($"{Asynchronous}{Definitions("--section=post-data")}BEGIN;\n");
        Pipe(SnapshotPsql.Set("views", "relispopulated").Scripts("export-views", "export-foreign-keys"), loader, meter);
        loader.Write("COMMIT;\n", isLast: true);
        loader.Wait();
    }

    /// <summary>Compares the tables that are not streamed. The verifier sees those only in the pause of a switch.</summary>
    public void Compare(string copy)
    {
        (string source, string target) = ("", "");
        Concurrently.Run(
            () => source = SnapshotPsql.Scripts("checksums").Run(),
            () => target = servers.Target.Psql(copy).Scripts("checksums").Run()
        );
        string[] different = [.. source.Split('\n').Except(target.Split('\n')).Select(line => line.Split('|', 3)[^1])];
        if (different.Length > 0)
            throw new HookException($"The copy differs from the source in {RawText.Decode(string.Join(',', different))}.");
    }

    private static void Pipe(Tool from, RunningTool to, CopyMeter meter, bool dropsTimeout = false)
    {
        using RunningTool dump = from.Start();
        dump.CloseInput();
        // Of the data, only the header is edited. It ends before any name or value.
        while (dropsTimeout && dump.Output.ReadLine() is string line)
        {
            if (line != "SET transaction_timeout = 0;")
                to.Write(line + "\n");
            dropsTimeout = line != "SET row_security = off;";
        }
        char[] buffer = new char[1 << 16];
        while (dump.Output.Read(buffer) is > 0 and int count)
        {
            to.Write(buffer.AsSpan(0, count));
            if (meter.Add(count) is { TotalMilliseconds: >= 1 } delay)
                Thread.Sleep(delay);
        }
        dump.Wait();
    }

    private Tool Dump(params string[] arguments) =>
        servers.Source.Client("pg_dump", database.Name, snapshot is null ? arguments : [$"--snapshot={snapshot}", .. arguments]);

    private void CopyData(string[] selection, CopyMeter meter)
    {
        using RunningTool loader = servers.Target.Loader(database.Staged()).With("--file=-").Start();
        loader.Write(Asynchronous);
        Pipe(Dump(["--section=data", .. selection]), loader, meter, dropsTimeout: servers.Target.Major < 17);
        loader.CloseInput();
        loader.Wait();
    }

    // Only names in ASCII can be arguments whatever the database's encoding is.
    private List<string> LargeTables()
    {
        using Session session = servers.Source.Open(database.Name);
        return session.Query(
            """
            SELECT name FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace,
                format('"%s"."%s"', replace(nspname, '"', '""'), replace(relname, '"', '""')) name, pg_table_size(c.oid) size
            WHERE c.oid >= 16384 AND relkind = 'r' AND relpersistence <> 't' AND size > 32 << 20 AND name ~ '^[ -~]*$'
                AND NOT EXISTS (SELECT FROM pg_depend WHERE (classid, objid, deptype) = ('pg_class'::regclass, c.oid, 'e'))
            ORDER BY size DESC LIMIT 500
            """,
            row => row.GetString(0)
        );
    }
}
