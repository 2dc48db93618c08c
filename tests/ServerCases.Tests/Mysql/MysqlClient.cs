namespace VersionManager.ServerCases.Mysql;

/// <summary>Releases of the mysql recipe, and their client.</summary>
public static class MysqlClient
{
    private const string Password = "it's \\ é;";

    /// <summary>Debian's server, with further lines of my.cnf.</summary>
    public static Release Mariadb(string version, params string[] options) =>
        Of(version, "/usr/bin", ["innodb_log_file_size = 16M", .. options]);

    /// <summary>MariaDB 11.8. It is downloaded, so classes with the trait <see cref="Servers.Debian"/> cannot use it.</summary>
    public static Release NewerMariadb(string version, params string[] options) =>
        Mariadb(version, options).WithVariable("MYSQL_BIN", Servers.NewerMariadb());

    /// <summary>Release 1.0 is MySQL 8.0, and 2.0 is MySQL 8.4.</summary>
    public static Release Oracle(string version, params string[] options) =>
        Of(
            version,
            Servers.FromConda(version == "1.0" ? "mysql=8.0" : "mysql=8.4"),
            // The default of conda-forge's build is utf8mb3.
            [
                "character_set_server = utf8mb4",
                "collation_server = utf8mb4_0900_ai_ci",
                "innodb_redo_log_capacity = 16M",
                // These shrink a server's memory, which it clears at each start, and keep an idle one from spinning.
                "innodb_buffer_pool_size = 32M",
                "innodb_log_writer_threads = OFF",
                "performance_schema_error_size = 0",
                "performance_schema_events_statements_history_long_size = 0",
                .. options,
            ]
        );

    /// <summary>Starts the versions in order, because a MariaDB derives its server id from its predecessor's.</summary>
    public static async Task StartInOrderAsync(this Application application, params Release[] releases)
    {
        foreach (Release release in releases)
            await application.StartAsync(release);
    }

    /// <summary>Kills and starts a guest without running its activate or deactivate hook.</summary>
    public static async Task CrashAsync(this Guest guest)
    {
        await guest.StartAsync();
        await guest.WaitUntilHealthyAsync();
    }

    /// <summary>Runs a script as root, at the guest's own socket, and returns the rows.</summary>
    public static async Task<string[]> SqlAsync(this Guest guest, string script) =>
        (await guest.TrySqlAsync(script)).Require(script[..Math.Min(script.Length, 100)]).Lines;

    public static Task<Output> TrySqlAsync(this Guest guest, string script) => guest.TryRunAsync(Command(guest), script);

    /// <summary>Runs a script of this folder.</summary>
    public static async Task LoadAsync(this Guest guest, string name) =>
        await guest.SqlAsync(await File.ReadAllTextAsync(Checkout.OwnPath($"Mysql/{name}")));

    /// <summary>Waits until a query returns 1.</summary>
    public static Task WaitForAsync(this Guest guest, string query) =>
        Wait.UntilSlowAsync(
            async () => await guest.SqlAsync(query) is ["1"],
            () => $"Version {guest.Version} never had: {query}"
        );

    /// <summary>Returns a connected client that has run some statements, and has been sent further ones.</summary>
    public static async Task<RunningCommand> OpenSessionAsync(
        this Guest guest,
        string completed = "DO 0",
        string running = "DO 0"
    )
    {
        RunningCommand client = guest.Start([.. Command(guest), "--unbuffered", "--skip-reconnect"]);
        await client.Input.WriteLineAsync($"{completed}; SELECT 'open'; {running};");
        await client.WaitForOutputAsync("open\n");
        return client;
    }

    private static Release Of(string version, string programs, string[] options) =>
        Release
            .Of("mysql", version)
            .WithLines("my.cnf", ["[mysqld]", "skip_name_resolve", .. options])
            .WithVariable("MYSQL_BIN", programs)
            .WithVariable("MYSQL_ROOT_PASSWORD", Password)
            .WithVariable("MYSQL_ROOT_HOST", "%")
            .WithVariable("MYSQL_PWD", Password)
            // With TLS, each hook would load all of the system's certificate authorities, and use none.
            .WithVariable("SSL_CERT_FILE", "/dev/null")
            .WithVariable("SSL_CERT_DIR", "/tmp/none");

    private static string[] Command(Guest guest) =>
        [
            $"{guest.Release.Environment["MYSQL_BIN"]}/mysql",
            .. "--no-defaults -NBc -uroot --default-character-set=utf8mb4 --binary-as-hex --socket=/tmp/mysql.sock".Split(' '),
        ];
}
