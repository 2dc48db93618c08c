using System.Text.Unicode;
using Npgsql;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Postgresql.Servers;

/// <summary>
/// A server that the recipe has logged in to. Queries use Npgsql. Scripts and dumps use PostgreSQL's own programs, which pass
/// text as bytes, whatever the encodings of databases are.
/// </summary>
internal sealed class Server
{
    /// <summary>Its result changes when a table is created, dropped or renamed.</summary>
    public const string RelationChecksum =
        "SELECT md5(string_agg(concat(oid, relname), ' ' ORDER BY oid)) FROM pg_class WHERE relpersistence <> 't';";

    /// <summary>The server-wide text settings that are copied. The others hold paths, commands and libraries.</summary>
    public const string PortableSettings = "^(synchronous_standby_names|primary_conninfo|primary_slot_name|cluster_name)$";

    /// <summary>In the configuration of a server whose hooks suspend and resume pg_cron.</summary>
    public const string CronLabel = "# This version runs the jobs of pg_cron only while it is active.";

    /// <summary>In the data directory of a server that vmcompose upgrades, in place of the generated configuration.</summary>
    public const string PlainConfiguration = "vmcompose.conf";

    /// <summary>The phase in which the follow hook runs a rollback's check. Its sessions wait only briefly for a lock.</summary>
    public const string BackgroundCheck = "follow check";

    /// <summary>Shorter than deadlock_timeout, so that no client's transaction is chosen as the victim of a deadlock.</summary>
    public const string ShortLockTimeout = "lock_timeout=200";

    /// <summary>The recipe's statements would displace the application's. A server without the library ignores this.</summary>
    public const string Untracked = "pg_stat_statements.track=none";

    public static readonly Rule LoginFails = Rule.Refusal(
        "Cannot connect to version {version}: {error}.",
        FrontEnd.Current == FrontEnd.Compose
            ? "If the socket needs a password, set VMCOMPOSE_PASSWORD."
            : "Check POSTGRES_USER, POSTGRES_PASSWORD (after a change, POSTGRES_PREVIOUS_PASSWORD too), and that version's "
                + "listen_addresses and pg_hba.conf."
    );

    /// <summary>
    /// These override the settings of databases and roles, so that both servers print values alike, triggers stay quiet, and no
    /// password reaches a log.
    /// </summary>
    private static readonly string[] Settings =
    [
        .. "role=none search_path=pg_catalog session_replication_role=replica row_security=off jit=off".Split(' '),
        "constraint_exclusion=off",
        .. "synchronous_commit=local default_transaction_read_only=off".Split(' '),
        "default_transaction_isolation=read committed",
        .. "statement_timeout=0 lock_timeout=0 idle_in_transaction_session_timeout=0".Split(' '),
        .. "datestyle=ISO intervalstyle=postgres timezone=UTC xmloption=content".Split(' '),
        .. "standard_conforming_strings=on quote_all_identifiers=off array_nulls=on".Split(' '),
        .. "lc_messages=C lc_monetary=C transform_null_equals=off client_min_messages=error".Split(' '),
        .. "log_statement=none log_min_duration_statement=-1 log_min_error_statement=panic".Split(' '),
        Untracked,
    ];

    private static readonly string[] Exact = [.. Settings, "extra_float_digits=3", "bytea_output=hex"];
    private static readonly string[] Plain = ["role=none", "search_path=pg_catalog", "statement_timeout=0", Untracked];
    private static readonly string[] PassiveLibraries =
    [
        .. "auth_delay auto_explain passwordcheck pg_hint_plan pg_prewarm pg_qualstats pg_stat_kcache".Split(' '),
        .. "pg_stat_statements pg_wait_sampling pgaudit plpgsql plugin_debugger postgis-3 vchord vector wal2json".Split(' '),
    ];
    private readonly Options _options;
    private SessionPool _pool = new();
    private int _number;

    private Server(Options options, string version, string host, string password, string maintenance) =>
        (_options, Version, Host, Password, Maintenance) = (options, version, host, password, maintenance);

    /// <summary>The version of the application.</summary>
    public string Version { get; }

    public string Host { get; }

    public string Password { get; }

    /// <summary>A database for statements that concern the whole server.</summary>
    public string Maintenance { get; }

    public int Major => _number / 10000;

    /// <summary>The settings of a subscription's worker, as NAME=VALUE.</summary>
    public IEnumerable<string> WorkerSettings => Settings.Concat(SettingsOf(_number));

    /// <summary>Its role at the time of the login.</summary>
    public bool IsStandby { get; private set; }

    /// <summary>
    /// Finds a database and password that work. An interrupted copy by an earlier recipe may have left only its scratch database.
    /// </summary>
    public static Server Connect(Options options, string version, string host, params string[] passwords)
    {
        HookException? first = null;
        foreach (string database in (string[])["postgres", "template1", "vmproxy_cutover"])
        {
            foreach (string password in passwords)
            {
                var server = new Server(options, version, host, password, database);
                try
                {
                    using Session session = server.Open();
                    (server._number, server.IsStandby) = session.Query(
                        "SELECT current_setting('server_version_num')::int, pg_is_in_recovery()",
                        row => (row.GetInt32(0), row.GetBoolean(1))
                    )[0];
                    return server;
                }
                // A server that is frozen, starting or stopping has not looked at the password.
                catch (HookException error) when (error is NoResponseException or SqlException { State: "57P03" })
                {
                    throw new HookException($"{(LoginFails with { Remedy = null }).Of(version, error.Message)}");
                }
                catch (HookException error)
                {
                    first ??= error;
                }
            }
        }
        throw new HookException($"{LoginFails.Of(version, first!.Message)}");
    }

    /// <summary>One short session, without the connection that <see cref="Connect"/> costs.</summary>
    public static Session OpenAny(Options options, string host)
    {
        try
        {
            return new Server(options, "", host, options.Password, "postgres").Open();
        }
        catch (HookException)
        {
            return Connect(options, options.Hook.Require("VM_VERSION"), host, options.Password).Open();
        }
    }

    /// <summary>The further settings that sessions need with a server_version_num.</summary>
    public static IEnumerable<string> SettingsOf(int number)
    {
        if (number >= 140000)
            yield return "idle_session_timeout=0";
        if (number >= 170000)
            yield return "transaction_timeout=0";
        // A parallel GIN build can give a wrong index, or stop autovacuum. See the notes of 18.2 and 18.6.
        if (number is >= 180000 and < 180006)
            yield return "max_parallel_maintenance_workers=0";
    }

    /// <summary>Takes its sessions from a pool from now on.</summary>
    public Server With(SessionPool pool)
    {
        _pool = pool;
        return this;
    }

    public Session Open(string? database = null) =>
        _pool.Open(
            new NpgsqlConnectionStringBuilder
            {
                Host = Host,
                Port = _options.Port,
                Username = _options.Superuser,
                Password = Password.Length > 0 ? Password : null,
                Database = database ?? Maintenance,
                ApplicationName = _options.ApplicationName,
                Options = Format(Exact),
                ClientEncoding = "SQL_ASCII",
                Timezone = "UTC",
                GssEncryptionMode = GssEncryptionMode.Disable,
                Pooling = false,
                Timeout = 10,
                CommandTimeout = 0,
            }
        );

    /// <summary>Runs scripts that only read a database, and repeats them if a dropped table has made them fail.</summary>
    public string Examine(string database, Tool psql)
    {
        const int Attempts = 8;
        string? before = null;
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return RawText.Decode(psql.Run());
            }
            catch (HookException) when (attempt < Attempts && MayHaveChanged()) { }
        }

        bool MayHaveChanged()
        {
            using Session session = Open(database);
            string? earlier = before;
            before = session.Value<string>(RelationChecksum);
            return before != earlier;
        }
    }

    /// <summary>Like <see cref="Session.Value"/>, in a session of its own.</summary>
    public T Value<T>(string sql, params object[] parameters)
    {
        using Session session = Open();
        return session.Value<T>(sql, parameters);
    }

    public void Execute(string sql, params object[] parameters)
    {
        using Session session = Open();
        session.Execute(sql, parameters);
    }

    /// <summary>How far a primary has flushed its WAL, in bytes.</summary>
    public decimal WalPosition() => Value<decimal>("SELECT pg_current_wal_flush_lsn() - '0/0'");

    public string SystemIdentifier() => $"{(ulong)Value<long>("SELECT system_identifier FROM pg_control_system()")}";

    /// <summary>The databases that can be copied. The check refuses a server that has others.</summary>
    public List<Database> Databases() => [.. ListDatabases().Where(entry => entry.IsUtf8).Select(entry => entry.Database)];

    /// <summary>The databases whose names no connection string can hold.</summary>
    public IEnumerable<Database> UnreachableDatabases() =>
        ListDatabases().Where(entry => !entry.IsUtf8).Select(entry => entry.Database);

    /// <summary>Whether the configuration that its recipe has generated contains a comment.</summary>
    public bool HasLabel(string label) =>
        Value<bool>(
            """
            SELECT bool_or(position($1 IN pg_read_binary_file(file, 0, 9999999, true)) > 0) IS TRUE
            FROM unnest(ARRAY[$2, $3]) file
            """,
            RawText.Encoding.GetBytes(label),
            Options.ConfigurationFile,
            PlainConfiguration
        );

    /// <summary>Whether its activate hook would resume suspended jobs in a database.</summary>
    public bool ResumesCronIn(string database) =>
        Value<bool>(
            "SELECT EXISTS (SELECT FROM pg_settings WHERE name = 'cron.database_name' AND textsend(setting) = $1)",
            System.Text.Encoding.UTF8.GetBytes(database)
        ) && HasLabel(CronLabel);

    /// <summary>Names a preloaded library that may write to a copy which has the databases' real names.</summary>
    /// <param name="copy">The server that would hold the copy; null if this recipe has yet to start it.</param>
    /// <remarks>A recipe that suspends pg_cron also makes an inactive server read-only, which stops pg_partman.</remarks>
    public string? BackgroundWriter(Server? copy) =>
        Value<string>("SHOW shared_preload_libraries")
            .Split([',', '"'], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Select(Path.GetFileNameWithoutExtension)
            .FirstOrDefault(library =>
                !PassiveLibraries.Contains(library)
                && !(library is "pg_cron" or "pg_partman_bgw" && copy?.HasLabel(CronLabel) != false)
            )
            is string name
            ? $"version {Version} preloads {name}, which may write in the background"
            : null;

    /// <summary>A client program. Unlike an argument, PGDATABASE is never parsed as a connection string.</summary>
    public Tool Client(string program, string? database = null, params string[] arguments) =>
        _options
            .Client(
                program is "pg_dump" or "pg_dumpall" or "pg_restore" ? _options.DumpProgram(program) : program,
                ["--no-password", .. arguments]
            )
            .WithVariable("PGHOST", Host)
            .WithVariable("PGPORT", $"{_options.Port}")
            .WithVariable("PGUSER", _options.Superuser)
            .WithVariable("PGPASSWORD", Password)
            .WithVariable("PGDATABASE", database ?? Maintenance)
            .WithVariable("PGOPTIONS", Format(Exact))
            .WithVariable("PGCLIENTENCODING", "SQL_ASCII")
            .WithVariable("PGGSSENCMODE", "disable");

    /// <summary>A psql that prints bare values, and stops at the first error.</summary>
    public Tool Psql(string? database = null) =>
        Client("psql", database, "--no-psqlrc", "--quiet", "--no-align", "--tuples-only")
            .Set("ON_ERROR_STOP", 1)
            .Set("VERBOSITY", "terse")
            .Set("since_15", Major >= 15)
            .Set("portable", PortableSettings);

    /// <summary>A psql whose session has the settings that a client would get.</summary>
    public Tool PlainPsql(string? database = null) => Psql(database).WithVariable("PGOPTIONS", Format(Plain));

    /// <summary>A psql for scripts that load data. Generated columns can depend on output settings, so those stay.</summary>
    public Tool Loader(string? database = null) =>
        Psql(database).WithVariable("PGOPTIONS", Format(Settings)).With("--output=/dev/null");

    /// <summary>A <see cref="Loader"/> that has more schemas on its path after each login, and after RESET.</summary>
    public Tool LoaderWithSchemas(IEnumerable<string> schemas) =>
        Loader().WithVariable("PGOPTIONS", Format([.. Settings, $"search_path={string.Join(',', ["pg_catalog", .. schemas])}"]));

    /// <summary>Runs a script of raw text.</summary>
    public void Load(string script, string? database = null) => Loader(database).With("--file=-").Run(script);

    private List<(Database Database, bool IsUtf8)> ListDatabases()
    {
        using Session session = Open();
        return session.Query(
            """
            SELECT oid::bigint, textsend(datname), datistemplate FROM pg_database
            WHERE datallowconn AND datconnlimit <> -2 AND datname !~ '[\r\n]' AND datname !~ '^(template0$|vmproxy_cutover)'
            ORDER BY oid
            """,
            row =>
                (
                    new Database(row.GetInt64(0), Session.Name(row, 1), row.GetBoolean(2)),
                    Utf8.IsValid(row.GetFieldValue<byte[]>(1))
                )
        );
    }

    private string Format(string[] settings) =>
        string.Join(
            ' ',
            settings
                .Concat(Major >= 14 ? ["client_connection_check_interval=1s"] : [])
                .Concat(SettingsOf(_number))
                // With this setting, vmcompose fails every other login during its pause.
                .Concat(_options.Hook["VM_APPLICATION"] == "vmcompose" ? ["local_preload_libraries="] : [])
                .Concat(_options.Hook["VM_PHASE"] == BackgroundCheck ? [ShortLockTimeout] : [])
                .Select(setting => $"--{setting.Replace(@"\", @"\\").Replace(" ", @"\ ")}")
        );
}
