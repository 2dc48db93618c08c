using System.Diagnostics;
using System.Security.Cryptography;
using MySqlConnector;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Rules;

namespace VersionManager.Recipes.Mysql.Instance;

/// <summary>Creates data directories, and starts servers on them.</summary>
internal sealed class Launcher(Options options)
{
    public const string ClonePlugin = "--plugin-load-add=mysql_clone.so";

    // For a server without clients. Its directory is flushed after a clean stop, and otherwise discarded.
    private static readonly string[] Private =
    [
        "--skip-networking",
        "--loose-mysqlx=OFF",
        "--skip-log-bin",
        "--skip-replica-start",
        "--event-scheduler=OFF",
        "--read-only=OFF",
        "--super-read-only=OFF",
        "--general-log=OFF",
        "--slow-query-log=OFF",
        "--innodb-buffer-pool-size=256M",
        "--innodb-doublewrite=OFF",
        "--innodb-flush-method=nosync",
        "--performance-schema=OFF",
        "--innodb-flush-log-at-trx-commit=0",
        "--innodb-fast-shutdown=1",
        "--max-allowed-packet=1G",
        "--auto-generate-certs=OFF",
        "--sha256-password-auto-generate-rsa-keys=OFF",
        "--caching-sha2-password-auto-generate-rsa-keys=OFF",
        "--require-secure-transport=OFF",
        "--innodb-strict-mode=OFF",
        "--sql-require-primary-key=OFF",
        "--sql-generate-invisible-primary-key=OFF",
        "--loose-restrict-fk-on-non-standard-key=OFF",
        "--automatic-sp-privileges=OFF",
    ];

    private readonly StateFolder _state = options.State;

    /// <summary>This release's server, with its options.</summary>
    public Tool Program => options.Program("mysqld", Configuration.Argument);

    /// <summary>Waits for as long as recovery takes. If the server exits, so does the guest.</summary>
    public static void AwaitReady(Server server)
    {
        for (; ; Thread.Sleep(20))
        {
            try
            {
                server.Open().Dispose();
                return;
            }
            catch (HookException error) when (error.InnerException is not MySqlException { SqlState: not null })
            {
                // The server has not responded yet.
            }
        }
    }

    /// <summary>Checks the program and its configuration, and makes sure that there is a data directory.</summary>
    public void Prepare()
    {
        string version = options.Program("mysqld", "--no-defaults", "--version").Run().Trim();
        StartRules.CheckVersion(version).Require();
        Dictionary<string, string> stated = Configuration.Write(options, StartRules.ParseVersion(version)!.ToString(2));
        string port = stated.GetValueOrDefault("port", "3306");
        StartRules.CheckPort(port, options.Hook.Require("VM_PORTS")).Require();
        Directory.CreateDirectory(_state["tmp"]);
        Files.Sync(_state.Data);
        StateFolder.Save(_state.Stated, stated);
        // Replication allows 32 characters, and validate_password wants several kinds.
        string password = File.Exists(_state.Login) ? options.Server.Password : $"aZ1-{RandomNumberGenerator.GetHexString(28)}";
        StateFolder.Save(
            _state.Login,
            new Dictionary<string, string>
            {
                ["port"] = port,
                ["password"] = password,
                ["program"] = Program.Program,
            }
        );

        var exchange = new DataExchange(_state);
        exchange.Recover();
        if (!File.Exists(Path.Join(_state.Data, "mysql.ibd")))
        {
            bool isFirst = options.Hook["VM_PREDECESSOR_VERSION"] is null;
            string? root = Options.RootPassword.Text(options.Hook);
            StartRules.CheckNew(_state.Data, exchange.Entries, isFirst, root is not null).Require();
            Initialize(Program, exchange.Build, isFirst ? RootAccounts(root!) : "ALTER USER root@localhost ACCOUNT LOCK;");
            exchange.Install();
        }
        if (!File.Exists(_state.Lineage))
            Files.Replace(_state.Lineage, Guid.NewGuid().ToString());
    }

    public Process Start()
    {
        new DataExchange(_state).Recover();
        File.Delete(_state.Started);
        bool isFenced = File.Exists(_state.Fence);
        // Both versions have the node's server_id. GTIDs already keep a transaction from being applied twice.
        return Mysqld(Program, _state.Data, options.Socket, OwnAccount(isFenced))
            .With("--replicate-same-server-id", ClonePlugin)
            .With(isFenced ? ["--super-read-only", "--event-scheduler=OFF", "--skip-replica-start"] : [])
            .Spawn(hasPipes: false);
    }

    /// <summary>Runs a server without clients during an action. Recovery or an upgrade may take any time.</summary>
    public void RunPrivate(Tool program, string folder, string[] arguments, Action<Server> action, CancellationToken killed)
    {
        Server server = options.Server with { Address = Options.Temporary("vmproxy-copy.sock") };
        using RunningTool running = Mysqld(program, folder, server.Address, OwnAccount(isFenced: false))
            .With([.. Private, .. arguments])
            .Start();
        using CancellationTokenRegistration kill = killed.Register(running.Kill);
        while (!running.HasExited && !File.Exists(PidFile(server.Address)))
            Thread.Sleep(50);
        if (running.HasExited)
            running.Wait();
        // On a socket, MySqlConnector can use caching_sha2_password only after another client has filled the server's cache.
        options.Client("mysql", server).Run();
        action(server);
        running.Signal(Libc.Terminate);
        running.Wait();
    }

    public static void Initialize(Tool program, string folder, string statements = "") =>
        Mysqld(program, folder, Options.Temporary("vmproxy-copy.sock"), statements)
            .With([.. Private, "--initialize-insecure"])
            .Run();

    private static string PidFile(string socket) => Options.Temporary($"{Path.GetFileName(socket)}.pid");

    private static Tool Mysqld(Tool program, string data, string socket, string statements)
    {
        string script = Options.Temporary($"{Path.GetFileName(socket)}.sql");
        File.WriteAllText(script, $"SET @vmproxy = 1, sql_log_bin = 0, sql_mode = '';\n{statements}\n");
        // After a crash, the process id in the lock file can belong to another process.
        Files.Delete($"{socket}.lock");
        Files.Delete(PidFile(socket));
        return program
            .With($"--datadir={data}", $"--socket={socket}")
            .With($"--init-file={script}", $"--pid-file={PidFile(socket)}", "--skip-log-error");
    }

    // Persisted variables override the command line, so the fence is repeated here, before the first client.
    private string OwnAccount(bool isFenced)
    {
        string login = $"IDENTIFIED WITH caching_sha2_password BY '{options.Server.Password}'";
        return $"""
            {(isFenced ? "SET GLOBAL event_scheduler = OFF;" : "")}
            SET @was = @@super_read_only, GLOBAL super_read_only = OFF;
            DROP USER IF EXISTS {string.Join(", ", Server.Accounts)};
            CREATE USER {string.Join(", ", Server.Accounts.Select(account => $"{account} {login}"))}
                PASSWORD EXPIRE NEVER COMMENT 'VersionManager';
            GRANT ALL ON *.* TO {string.Join(", ", Server.Accounts)};
            SET GLOBAL super_read_only = {(isFenced ? "ON" : "@was")};
            """;
    }

    private static string RootAccounts(string password)
    {
        string login = $"IDENTIFIED BY {Session.Literal(password).Replace("\n", "\\n")}";
        return $"""
            SET NAMES utf8mb4;
            ALTER USER root@localhost {login};
            CREATE USER root@'%' {login};
            GRANT ALL ON *.* TO root@'%' WITH GRANT OPTION;
            """;
    }
}
