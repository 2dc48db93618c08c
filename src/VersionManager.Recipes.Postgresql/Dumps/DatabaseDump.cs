using System.Security.Cryptography;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Catalogs;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Dumps;

/// <summary>Copies one database by dump and restore, beside the target's own databases.</summary>
/// <param name="servers">The source and the target.</param>
/// <param name="database">A database of the source.</param>
/// <param name="snapshot">An exported snapshot, or null for a database that nobody writes to.</param>
internal sealed class DatabaseDump(ServerPair servers, Database database, string? snapshot = null)
{
    /// <summary>Drops the event trigger with which <see cref="Restore"/> keeps roles' functions from running DDL.</summary>
    public const string DropGuard = $"DROP SCHEMA {GuardSchema} CASCADE;";

    /// <summary>A larger table is copied in a session of its own.</summary>
    public const long LargeTableBytes = 32 << 20;

    private const string GuardSchema = "vmproxy_cutover_restore";
    private const string Asynchronous = "SET synchronous_commit = off;\n";

    private Tool SourcePsql => servers.Source.Psql(database.Name);

    private Tool SnapshotPsql => SourcePsql.With(BeginSnapshot);

    private string BeginSnapshot =>
        "--command=BEGIN ISOLATION LEVEL REPEATABLE READ;" + (snapshot is null ? "" : $"SET TRANSACTION SNAPSHOT '{snapshot}'");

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
    public string CreationScript(string copy, bool withTablespace = true) =>
        SourcePsql
            .Set("copy", copy)
            .Set("with_tablespace", withTablespace)
            .Set("target_major", servers.Target.Major)
            .Scripts("export-database", "export-extensions")
            .Run();

    /// <summary>A psql whose input is <see cref="CreationScript"/>, followed by <see cref="Definitions"/>.</summary>
    /// <remarks>
    /// The script of postgis_tiger_geocoder looks for the extensions that it requires on the search path of the login. No role's
    /// function can be there, because a dump creates the extensions first. All other statements run with a safe path.
    /// </remarks>
    public Tool DefinitionLoader()
    {
        const string Required = """
            SELECT DISTINCT textsend(quote_ident(nspname)) FROM pg_extension e JOIN pg_namespace n ON n.oid = extnamespace
                JOIN pg_depend ON (classid, refclassid, refobjid) = (e.tableoid, e.tableoid, e.oid)
            WHERE nspname ~ '^[ -~]*$'
            """;
        using Session session = servers.Source.Open(database.Name);
        return servers
            .Target.LoaderWithSchemas(session.Query(Required, row => Session.Name(row, 0)))
            .With("--command=SET search_path = pg_catalog", "--file=-");
    }

    public string Definitions(params string[] arguments)
    {
        string dump = Dump(arguments).Run();
        bool hasExtensions = dump.Contains("\nCREATE EXTENSION ", StringComparison.Ordinal);
        return DumpAdapter.Adapt(dump, servers.Target.Major, hasExtensions ? ChangedExtension.Observe(servers, database) : []);
    }

    /// <summary>A statement that fails in a copy whose extensions have other tables or columns.</summary>
    public string ExtensionCheck() => SourcePsql.Scripts("export-extension-columns").Run();

    /// <param name="meter">Measures the rows.</param>
    /// <param name="checkCode">Returns the code of ordinary roles, or throws if there has been DDL since the snapshot.</param>
    public void Restore(CopyMeter meter, Func<List<RoleCode>> checkCode)
    {
        // pg_dump prints parts of a definition as they are now, whatever its snapshot is, so the check must come after it.
        string beforeRows = CreationScript(database.Staged()) + Asynchronous + Definitions("--section=pre-data");
        string afterRows = Definitions("--section=post-data");
        List<RoleCode> code = checkCode();
        RoleCode[] owned = [.. code.Where(each => each.RunsForRows() && each.OwnerCanLoad)];
        // The indexes are built after the rows, and the server does that as each table's owner.
        Dictionary<long, string> ofOwners = owned
            .Where(each => each is { Kind: not CodeKind.Index, Pattern: not null })
            .DistinctBy(each => each.Relation)
            .ToDictionary(each => each.Relation, each => each.Pattern!);

        Server target = servers.Target;
        DefinitionLoader()
            .Run($"{beforeRows}CREATE SCHEMA {GuardSchema};\n\\set schema {GuardSchema}\n{PsqlSession.Include("forbid-ddl")}");
        Tool withRoutines = WithRoutines(target.Loader(database.Staged()));
        if (code.Exists(each => each.Kind == CodeKind.Check))
            withRoutines.Scripts("suspend-checks").Run();

        // These come first, because a generated column can need them, as ST_Transform needs spatial_ref_sys.
        List<string> ofExtensions = Tables(ofExtensions: true);
        using (RunningTool first = target.Loader(database.Staged()).With("--file=-").Start())
        {
            first.Write(Asynchronous + ExtensionCheck());
            Pipe(SnapshotPsql.Scripts("export-extension-rows"), first, meter);
            first.CloseInput();
            first.Wait();
        }

        // Large tables get sessions of their own. The first session takes everything else.
        List<string> large = snapshot is null || servers.Options.CopyJobs == 1 ? [] : Tables(ofExtensions: false);
        large.RemoveAll(ofOwners.ContainsValue);
        List<string[]> parts =
        [
            [.. large.Concat(ofExtensions).Concat(ofOwners.Values).Select(table => $"--exclude-table-data={table}")],
            .. large.Select(t => (string[])[$"--table={t}"]),
        ];
        int jobs = Connections.Parallelism(servers.Options.CopyJobs, servers.Source.Value<int>(Connections.CountFree));
        Concurrently.ForEach(parts, jobs, part => CopyData(part, meter));

        servers.Hook.ProgressOfActivity(meter.Fraction, "building indexes");
        using RunningTool loader = withRoutines.With("--file=-").Start();
        loader.Write(Asynchronous);
        Tool source = WithRoutines(SourcePsql.Set("of_owners", $"{{{string.Join(',', owned.Select(each => each.Relation))}}}"))
            .With(BeginSnapshot);
        if (ofOwners.Count > 0)
            Pipe(source.Set("tables", $"{{{string.Join(',', ofOwners.Keys)}}}").Scripts("export-rows"), loader, meter);
        loader.Write($"CALL pg_temp.resume_checks();\n{afterRows}BEGIN;\n");
        Pipe(source.Set("views", "relispopulated").Scripts("export-views", "export-foreign-keys"), loader, meter);
        // Creating an extension can change the settings, as postgis_topology changes the search path.
        loader.Write(SourcePsql.Set("copy", database.Staged()).Scripts("export-database-settings").Run());
        loader.Write("COMMIT;\n", isLast: true);
        loader.Wait();
    }

    /// <summary>Compares the tables that are not streamed. The verifier sees those only in the pause of a switch.</summary>
    public void Compare(string copy)
    {
        // The verifier compares templates in every phase.
        string[] different = database.IsTemplate ? [] : CatalogComparison.DifferentRows(SnapshotPsql, servers.Target.Psql(copy));
        if (different.Length > 0)
            throw new HookException($"The copy differs from the source in {string.Join(',', different)}.");
    }

    private static Tool WithRoutines(Tool psql) => psql.Set("schema", "pg_temp").Scripts("tables");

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

    // Patterns for the extensions' tables, or for the other large ones. Only ASCII is valid whatever the encoding is.
    private List<string> Tables(bool ofExtensions)
    {
        using Session session = servers.Source.Open(database.Name);
        return session.Query(
            """
            SELECT textsend(name) FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace,
                format('"%s"."%s"', replace(nspname, '"', '""'), replace(relname, '"', '""')) name, pg_table_size(c.oid) size
            WHERE c.oid >= 16384 AND relkind = 'r' AND relpersistence <> 't' AND ($1 OR (size > $2 AND name ~ '^[ -~]*$'))
                AND $1 = (c.oid IN (SELECT objid FROM pg_depend JOIN pg_extension e ON e.oid = refobjid
                    WHERE (classid, deptype) = ('pg_class'::regclass, 'e') AND extname <> 'plpgsql'))
            ORDER BY size DESC LIMIT CASE WHEN NOT $1 THEN 500 END
            """,
            row => Session.Name(row, 0),
            ofExtensions,
            LargeTableBytes
        );
    }
}
