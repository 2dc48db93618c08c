namespace VersionManager.ServerCases.Postgresql;

/// <summary>
/// The scripts of the differential test. A seed fixes a schema, its owner's settings and its writes. Twenty consecutive seeds
/// share a database and its settings, and a hundred the server's.
/// </summary>
public static class SeedScripts
{
    // Servers before 15 lack two settings or print them differently, and old builds from conda-forge lack lz4.
    private static readonly bool HasCompression = Programs.OlderVersion is null && Programs.NewerVersion is null;

    private static readonly Setting[] SessionSettings =
    [
        new("array_nulls", "off", "on"),
        new("DateStyle", "SQL, DMY", "German", "Postgres, MDY"),
        new("IntervalStyle", "sql_standard", "iso_8601"),
        new("TimeZone", "Asia/Kathmandu", "America/St_Johns"),
        new("extra_float_digits", "-3", "0"),
        new("bytea_output", "escape", "hex"),
        new("xmloption", "document", "content"),
        new("standard_conforming_strings", "off", "on"),
        new("transform_null_equals", "on", "off"),
        new("quote_all_identifiers", "on", "off"),
        new("default_transaction_isolation", "serializable", "repeatable read"),
        new("client_encoding", "LATIN9", "WIN1252"),
        new("synchronous_commit", "off", "local"),
        .. HasCompression ? [new("default_toast_compression", "lz4", "pglz")] : (Setting[])[],
    ];

    private static readonly Setting[] ServerSettings =
    [
        .. SessionSettings,
        .. HasCompression ? [new("wal_compression", "pglz", "off")] : (Setting[])[],
        new("full_page_writes", "off", "on"),
        new("wal_writer_delay", "2s", "5ms"),
    ];

    public static string Choose(this Random random, params string[] choices) => choices[random.Next(choices.Length)];

    /// <summary>Replaces a server's contents with those of up to a hundred seeds.</summary>
    public static string Setup(int[] seeds, bool hasIcu)
    {
        List<string> lines =
        [
            $"\\set has_icu {hasIcu}",
            "ALTER SYSTEM RESET ALL; ALTER ROLE postgres RESET ALL; SELECT pg_reload_conf();",
            "SELECT 'DROP DATABASE ' || datname FROM pg_database WHERE datname ~ '^d[0-9]' \\gexec",
            "SELECT 'DROP ROLE ' || rolname FROM pg_roles WHERE rolname ~ '^s[0-9]' \\gexec",
        ];
        foreach (IGrouping<int, int> database in seeds.GroupBy(DatabaseOf))
        {
            lines.Add($"CREATE DATABASE d{database.Key};\n\\connect d{database.Key}{Psql.Include("seed-types.sql")}");
            lines.AddRange(database.SelectMany(Schema));
            // The first seeds, which run in CI, meet a change in every setting.
            lines.AddRange(
                database.Key == 0
                    ? SessionSettings.Select(each => $"ALTER DATABASE d0 SET {each.Name} = '{each.Values[0]}';")
                    : Alter(new Random(1000000 + database.Key), $"DATABASE d{database.Key}", SessionSettings)
            );
        }
        var random = new Random(2000000 + ((seeds[0] - 1) / 100));
        if (seeds[0] > 20)
            lines.AddRange(Alter(random, "ROLE postgres", SessionSettings));
        lines.AddRange(Alter(random, "SYSTEM", ServerSettings));
        // These change how the check's own queries are parsed and printed.
        if (seeds[0] <= 20)
            lines.Add("ALTER SYSTEM SET standard_conforming_strings = off; ALTER SYSTEM SET quote_all_identifiers = on;");
        lines.Add("SELECT pg_reload_conf();");
        return string.Join('\n', lines);
    }

    /// <summary>Makes each seed's writes of a round, from 0 to 3.</summary>
    public static string Write(int[] seeds, int round) => AsOwners(seeds, $"CALL write{round}();");

    /// <summary>Prints "seed N" for each seed, and then what its owner can read.</summary>
    public static string Read(int[] seeds)
    {
        IEnumerable<string> settings = ServerSettings.Select(each => each.Name).Except(["TimeZone"]);
        return $"\\set settings {string.Join(',', settings)},default_transaction_read_only\n"
            + AsOwners(seeds, Psql.Include("seed-read.sql"));
    }

    private static int DatabaseOf(int seed) => (seed - 1) / 20;

    private static string AsOwners(int[] seeds, string command) =>
        string.Concat(seeds.Select(seed => $"\\connect d{DatabaseOf(seed)} s{seed}\n\\echo seed {seed}\n{command}\n"));

    private static IEnumerable<string> Schema(int seed)
    {
        var random = new Random(seed);
        SeedTable[] tables = [.. Enumerable.Range(1, 3).Select(number => new SeedTable(random, $"s{seed}.t{number}"))];
        yield return $"CREATE ROLE s{seed} LOGIN PASSWORD '{Psql.QuickSecret(Psql.Password)}';";
        yield return $"CREATE SCHEMA AUTHORIZATION s{seed}; SET ROLE s{seed};";
        yield return $"CREATE SEQUENCE s{seed}.counter INCREMENT {random.Choose("1", "-3", "1000")}";
        yield return $"CACHE {random.Choose("1", "20")};";
        foreach (SeedTable table in tables)
            yield return table.Setup;
        for (int round = 0; round < 4; round++)
        {
            string writes = string.Join('\n', tables.Select(table => table.Rounds[round]));
            string count = random.Next(2) == 0 ? "" : $"PERFORM nextval('s{seed}.counter');";
            yield return $"CREATE PROCEDURE s{seed}.write{round}() LANGUAGE plpgsql AS $$BEGIN\n{writes}\n{count}\nEND$$;";
        }
        yield return "RESET ROLE;";
        foreach (string line in Alter(random, $"ROLE s{seed}", SessionSettings))
            yield return line;
    }

    private static IEnumerable<string> Alter(Random random, string scope, Setting[] settings) =>
        from setting in settings
        where random.Next(2) == 0
        select $"ALTER {scope} SET {setting.Name} = '{random.Choose(setting.Values)}';";

    private sealed record Setting(string Name, params string[] Values);
}
