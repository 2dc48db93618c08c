using System.Security.Cryptography;
using System.Text;

namespace VersionManager.ServerCases.Postgresql;

/// <summary>Releases of the postgresql recipe, and their client.</summary>
public static class Psql
{
    /// <summary>The superuser's password. Its punctuation exercises the recipe's quoting.</summary>
    public const string Password = "it's \\ $x";

    /// <summary>Where a guest sees this folder.</summary>
    public const string Folder = "/run/tests/ServerCases.Tests/Postgresql";

    private const string OwnSocket = "/tmp/postgresql";

    public static Release Release(string version, string programs) =>
        Harness
            .Release.Of("postgresql", version)
            .WithVariable("POSTGRES_BIN", programs)
            .WithVariable("POSTGRES_PASSWORD", Password);

    /// <summary>The release, with a server that other hosts can reach.</summary>
    public static Release Opened(this Release release) => release.WithVariable("POSTGRES_NODE_CONFIG", "listen_addresses = '*'");

    /// <summary>A line of a script that runs a file of this folder.</summary>
    public static string Include(string name) => $"\n\\include {Folder}/{name}\n";

    /// <summary>A stored password with one round of SCRAM instead of 4,096. A copy logs in very often.</summary>
    public static string QuickSecret(string password)
    {
        byte[] salt = "salt"u8.ToArray();
        byte[] key = Rfc2898DeriveBytes.Pbkdf2(Encoding.UTF8.GetBytes(password), salt, 1, HashAlgorithmName.SHA256, 32);
        string stored = Convert.ToBase64String(SHA256.HashData(HMACSHA256.HashData(key, "Client Key"u8)));
        string server = Convert.ToBase64String(HMACSHA256.HashData(key, "Server Key"u8));
        return $"SCRAM-SHA-256$1:{Convert.ToBase64String(salt)}${stored}:{server}";
    }

    /// <summary>Starts releases together, and gives each superuser a <see cref="QuickSecret"/>.</summary>
    public static async Task StartWithQuickLoginAsync(this Application application, params Release[] releases)
    {
        await application.StartAsync(releases);
        foreach (Release release in releases)
            await application[release.Version].UnfencedSqlAsync($"ALTER ROLE postgres PASSWORD '{QuickSecret(Password)}'");
    }

    /// <summary>Runs a script as the superuser, at the guest's own socket, and returns the rows.</summary>
    public static async Task<string[]> SqlAsync(this Guest guest, string script, string database = "postgres") =>
        (await guest.TrySqlAsync(script, database)).Require("psql").Lines;

    public static Task<Output> TrySqlAsync(this Guest guest, string script, string database = "postgres") =>
        guest.TryRunAsync(Command(guest, OwnSocket), script, new Dictionary<string, string> { ["PGDATABASE"] = database });

    /// <summary>Runs a script at another address or socket folder, from inside the guest.</summary>
    public static Task<Output> TrySqlAtAsync(
        this Guest guest,
        string host,
        string script,
        string user = "postgres",
        string password = Password
    ) =>
        guest.TryRunAsync(
            [.. Command(guest, host), "postgres", user],
            script,
            new Dictionary<string, string> { ["PGPASSWORD"] = password }
        );

    /// <summary>Writes to a version even if it is not active.</summary>
    public static Task<string[]> UnfencedSqlAsync(this Guest guest, string script, string database = "postgres") =>
        guest.SqlAsync($"SET default_transaction_read_only = off; SET synchronous_commit = local;\n{script}", database);

    /// <summary>Starts a script without waiting for it.</summary>
    public static RunningCommand StartSql(this Guest guest, string script)
    {
        RunningCommand client = guest.Start([.. Command(guest, OwnSocket), "postgres"]);
        client.Input.WriteLine(script);
        client.Input.Flush();
        return client;
    }

    /// <summary>Waits until a query succeeds and returns a row.</summary>
    public static async Task WaitForRowAsync(this Guest guest, string query)
    {
        Output last = new(1, "");
        await Wait.UntilSlowAsync(
            async () => (last = await guest.TrySqlAsync(query)) is { ExitCode: 0, Lines.Length: > 0 },
            () => $"{query} returned no row. {last.Text}"
        );
    }

    /// <summary>Locks a table of an inactive version until the result gets ROLLBACK, so that its worker waits.</summary>
    public static async Task<RunningCommand> BlockReplicationAsync(this Guest older, string table, string mode = "SHARE")
    {
        RunningCommand holder = older.StartSql($"BEGIN READ WRITE; LOCK {table} IN {mode} MODE; SELECT 'locked';");
        await holder.WaitForOutputAsync("locked");
        return holder;
    }

    /// <summary>Kills a backend that has an open write, and returns when the server has recovered.</summary>
    /// <param name="guest">The server's guest.</param>
    /// <param name="beforeKill">Runs while the write is open.</param>
    public static async Task CrashBackendAsync(this Guest guest, Func<Task> beforeKill)
    {
        await using RunningCommand victim = guest.StartSql(
            "BEGIN; SELECT lo_from_bytea(0, 'lost') > 0; SELECT 'backend ' || pg_backend_pid();"
        );
        await victim.WaitForOutputAsync("backend ");
        await beforeKill();
        string backend = victim.Text.Split("backend ")[1].Trim();
        await guest.RunAsync(["kill", "-KILL", backend]);
        await guest.WaitForRowAsync($"SELECT 1 WHERE NOT EXISTS (SELECT FROM pg_stat_activity WHERE pid = {backend})");
    }

    /// <summary>Runs the server's own pg_dump or pg_dumpall, and omits the lines that differ in every dump.</summary>
    public static async Task<string[]> DumpAsync(this Guest guest, string program, params string[] arguments)
    {
        string[] lines = await guest.RunAsync([PathOf(guest, program), $"--host={OwnSocket}", .. arguments]);
        return [.. lines.Where(line => !line.Contains("restrict ", StringComparison.Ordinal))];
    }

    /// <summary>The names of what a copy or reverse replication has left in a server.</summary>
    public static async Task<string[]> LeftoversAsync(this Guest guest)
    {
        const string Objects = """
            SELECT slot_name FROM pg_replication_slots UNION SELECT subname FROM pg_subscription
            UNION SELECT datname FROM pg_database WHERE datname ~ '^vmproxy'
            UNION SELECT rolname FROM pg_roles WHERE rolname ~ '^vmproxy'
            UNION SELECT nspname FROM pg_namespace WHERE nspname ~ '^vmproxy'
            UNION SELECT pubname FROM pg_publication WHERE pubname ~ '^vmproxy'
            """;
        List<string> found = [];
        foreach (string database in await guest.SqlAsync("SELECT datname FROM pg_database WHERE NOT datistemplate"))
            found.AddRange(await guest.SqlAsync(Objects, database));
        return [.. found];
    }

    private static string PathOf(Guest guest, string program) => $"{guest.Release.Environment["POSTGRES_BIN"]}/{program}";

    private static string[] Command(Guest guest, string host) =>
        [PathOf(guest, "psql"), "-XAtqw", "--set=ON_ERROR_STOP=1", $"--host={host}"];
}
