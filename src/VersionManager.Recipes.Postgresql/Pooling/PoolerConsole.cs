using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Postgresql.Servers;

namespace VersionManager.Recipes.Postgresql.Pooling;

/// <summary>The console of one PgBouncer. It speaks only the simple query protocol, as psql does.</summary>
/// <param name="Host">An address, or the folder of the recipe's own PgBouncer.</param>
/// <param name="Psql">Logs in to it.</param>
/// <param name="Databases">Those of its databases that lead to this server; empty for all.</param>
internal sealed record PoolerConsole(string Host, Tool Psql, string[] Databases)
{
    public bool IsOwn => Host == PoolerFiles.Folder;

    /// <summary>The recipe's own PgBouncer; null if it has no socket. It admits its own user there without a password.</summary>
    public static PoolerConsole? Own(Options options) =>
        Directory.Exists(PoolerFiles.Folder)
        && Directory.GetFiles(PoolerFiles.Folder, ".s.PGSQL.*").FirstOrDefault(path => char.IsAsciiDigit(path[^1]))
            is string socket
            ? new(
                PoolerFiles.Folder,
                Login(options.Client("psql"), PoolerFiles.Folder, socket.Split('.')[^1], "pgbouncer", ""),
                []
            )
            : null;

    /// <summary>Those in PGBOUNCER_HOST.</summary>
    public static IEnumerable<PoolerConsole> Others(Options options) =>
        from host in List(options, Variable.PoolerHost)
        select new PoolerConsole(
            host,
            Login(
                options.Client("psql"),
                host,
                Variable.PoolerPort.Text(options.Hook)!,
                Variable.PoolerUser.Text(options.Hook) ?? options.Superuser,
                Variable.PoolerPassword.Text(options.Hook) ?? options.Password
            ),
            List(options, Variable.PoolerDatabases)
        );

    public static Tool Login(Tool psql, string host, string port, string user, string password) =>
        psql.With("-XAqw", "-h", host, "-p", port, "-U", user, "-d", "pgbouncer")
            .WithVariable("PGPASSWORD", password)
            .WithVariable("PGCONNECT_TIMEOUT", "5")
            .WithVariable("PGGSSENCMODE", "disable");

    /// <summary>Reads psql's expanded output with NUL after each name and value, and another after each row.</summary>
    public static List<Dictionary<string, string>> Parse(string table)
    {
        List<Dictionary<string, string>> rows =
        [
            [],
        ];
        string[] cells = table.Split('\0');
        for (int i = 0; i + 1 < cells.Length; i++)
        {
            if (cells[i] == "")
                rows.Add([]);
            else
                rows[^1][cells[i]] = cells[++i];
        }
        rows.RemoveAll(row => row.Count == 0);
        return rows;
    }

    /// <summary>The rows of a SHOW command, by column.</summary>
    public List<Dictionary<string, string>> Show(string what) =>
        Parse(RawText.Decode(Psql.With("-xtz0", "-c", $"SHOW {what}").Run(timeout: TimeSpan.FromSeconds(30))));

    /// <summary>Whether a row of SHOW is about a database that leads to this server.</summary>
    public bool Covers(Dictionary<string, string> row) =>
        row.GetValueOrDefault("database") is not (null or "pgbouncer") and var name
        && (Databases is [] || Databases.Contains(name));

    /// <summary>Connects for later commands of the hook server, so that no process starts in the pause.</summary>
    public void Prepare(Hook hook) => Send(hook, []);

    /// <summary>Sends commands for each of its databases. One failure does not keep the other commands from being sent.</summary>
    /// <exception cref="HookException">The first failure.</exception>
    public void Send(Hook hook, params string[] verbs)
    {
        string[] scopes = Databases is [] ? [""] : [.. Databases.Select(name => $" \"{name.Replace("\"", "\"\"")}\"")];
        string script = RawText.From(
            string.Concat(
                from scope in scopes
                from verb in verbs
                select $"{verb}{scope};\n\\if :ERROR\n\\echo :LAST_ERROR_MESSAGE\n\\endif\n"
            )
        );
        string key = $"PgBouncer at {Host}";
        // The prepared session may have outlived its PgBouncer.
        string errors =
            hook.Prepared.Take<PsqlSession>(key) is { } prepared && TryRun(prepared, out string said)
                ? said
                : Run(new PsqlSession(Psql));
        if (errors.Split('\n', StringSplitOptions.RemoveEmptyEntries).FirstOrDefault(IsFailure) is string error)
            throw new HookException(RawText.Decode(error));

        string Run(PsqlSession session)
        {
            try
            {
                string output = session.Run(script);
                hook.Prepared.Add(key, session);
                return output;
            }
            catch (HookException)
            {
                session.Dispose();
                throw;
            }
        }

        bool TryRun(PsqlSession session, out string output)
        {
            try
            {
                output = Run(session);
                return true;
            }
            catch (HookException)
            {
                output = "";
                return false;
            }
        }
    }

    private static bool IsFailure(string error) =>
        !error.Contains("is not paused") && !error.Contains("already suspended/paused");

    private static string[] List(Options options, Option option) =>
        (option.Text(options.Hook) ?? "").Split([' ', ','], StringSplitOptions.RemoveEmptyEntries);
}
