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
    private const string HideState = "--ignore-db-dirs=.vmproxy";

    // For a server without clients. Its directory is flushed after a clean stop, and otherwise discarded.
    private static readonly string[] Private =
    [
        "--skip-networking",
        "--skip-log-bin",
        "--event-scheduler=OFF",
        "--read-only=OFF",
        "--general-log=OFF",
        "--slow-query-log=OFF",
        "--innodb-buffer-pool-size=256M",
        "--performance-schema=OFF",
        "--innodb-flush-log-at-trx-commit=0",
        "--innodb-fast-shutdown=1",
        "--max-allowed-packet=1G",
        "--require-secure-transport=OFF",
        "--innodb-strict-mode=OFF",
        "--automatic-sp-privileges=OFF",
    ];

    // These also upgrade a data directory in place, so they must survive a crash.
    private static readonly string[] PrivateMariaDb =
    [
        "--skip-slave-start",
        "--skip-ssl",
        "--secure-timestamp=NO",
        HideState,
        "--transaction-read-only=OFF",
        "--innodb-force-primary-key=OFF",
        "--enforce-storage-engine=",
        "--innodb-buffer-pool-load-at-startup=OFF",
        "--innodb-buffer-pool-dump-at-shutdown=OFF",
    ];

    private static readonly string[] PrivateMysql =
    [
        "--loose-mysqlx=OFF",
        "--skip-replica-start",
        "--super-read-only=OFF",
        "--innodb-doublewrite=OFF",
        "--innodb-flush-method=nosync",
        "--auto-generate-certs=OFF",
        "--sha256-password-auto-generate-rsa-keys=OFF",
        "--caching-sha2-password-auto-generate-rsa-keys=OFF",
        "--sql-require-primary-key=OFF",
        "--sql-generate-invisible-primary-key=OFF",
        "--loose-restrict-fk-on-non-standard-key=OFF",
    ];

    private readonly StateFolder _state = options.State;
    private readonly bool _isMariaDb = options.IsMariaDb;
    private Version _series = new();
    private string[] _forced = [];

    private string[] PrivateOptions => [.. Private, .. _isMariaDb ? PrivateMariaDb : PrivateMysql];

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
        _series = Version.Parse(StartRules.ParseVersion(version)!.ToString(2));
        Dictionary<string, string> own = LoginOf(_state);
        Dictionary<string, string> older = options.Hook["VM_PREDECESSOR_STATE"] is string path ? LoginOf(new($"{path}/0")) : [];
        string origin =
            own.GetValueOrDefault("origin")
            ?? older.GetValueOrDefault("origin")
            ?? $"{MariaDbStart.SeriesOf(_state.Data) ?? _series}";
        (Dictionary<string, string> stated, LogFiles logs) = Configuration.Write(
            options,
            $"{_series}",
            Configuration.DefaultsFor(_isMariaDb, origin)
        );
        string id = MariaDbStart.ServerId(
            stated.GetValueOrDefault("server_id", "1"),
            own.GetValueOrDefault("serverId"),
            older.GetValueOrDefault("serverId")
        );
        // mariadb-backup takes the last one from the server, and sees its data at another path.
        _forced = _isMariaDb
            ?
            [
                .. MariaDbStart.Forced(stated).Select(option => $"--{option}"),
                $"--server-id={id}",
                "--aria-log-dir-path=./",
                HideState,
            ]
            : ["--replicate-same-server-id", ClonePlugin];
        _forced = [.. _forced, .. logs.Kept.Select(log => $"--{log.Name}={log.Path}")];
        string port = stated.GetValueOrDefault("port", "3306");
        StartRules.CheckPort(port, options.Hook.Require("VM_PORTS")).Require();
        Directory.CreateDirectory(_state["tmp"]).UnixFileMode = (UnixFileMode)0b111_000_000;
        Files.Sync(_state.Data);
        StateFolder.Save(_state.Stated, stated);
        if (logs.Kept.Any() || File.Exists(_state.Logs))
            StateFolder.Save(_state.Logs, logs.Kept.ToDictionary());
        // Replication allows 32 characters, and validate_password wants several kinds.
        string password = File.Exists(_state.Login) ? options.Server.Password : $"aZ1-{RandomNumberGenerator.GetHexString(28)}";
        StateFolder.Save(
            _state.Login,
            new Dictionary<string, string>
            {
                ["port"] = port,
                ["password"] = password,
                ["program"] = Program.Program,
                ["origin"] = origin,
                ["serverId"] = id,
                ["logState"] = $"{logs.BinaryLogState}",
            }
        );

        var exchange = new DataExchange(_state);
        exchange.Recover();
        if (!File.Exists(Path.Join(_state.Data, _isMariaDb ? "mysql/global_priv.frm" : "mysql.ibd")))
        {
            bool isFirst = options.Hook["VM_PREDECESSOR_VERSION"] is null;
            string? root = Options.RootPassword.Text(options.Hook);
            StartRules.CheckNew(_state.Data, exchange.Entries, isFirst, root is not null).Require();
            Initialize(Program, exchange.Build, isFirst ? RootAccounts(root!) : "ALTER USER root@localhost ACCOUNT LOCK;");
            exchange.Install();
        }
        if (_isMariaDb)
            ChannelFiles.Recover(_state.Data);
        // The host's package may have been replaced. Recovery needs the binary log.
        if (_isMariaDb && NeedsUpgrade(_state.Data))
            RunPrivate(Program, _state.Data, [.. _forced, "--innodb-flush-log-at-trx-commit=1"], Upgrade, default);
        if (!File.Exists(_state.Lineage))
            Files.Replace(_state.Lineage, Guid.NewGuid().ToString());
    }

    /// <summary>Whether MariaDB's data is from an earlier series.</summary>
    /// <exception cref="HookException">It is from a later one.</exception>
    public bool NeedsUpgrade(string data)
    {
        MariaDbStart.CheckData(_series, MariaDbStart.SeriesOf(data)).Require();
        return MariaDbStart.SeriesOf(data) != _series;
    }

    public void Upgrade(Server server) =>
        options
            .Program("mariadb-upgrade", "--no-defaults", $"--user={Server.Account}", $"--socket={server.Address}")
            .With("--force", "--silent", "--skip-write-binlog", "--skip-ssl", $"--tmpdir={_state["tmp"]}")
            .WithVariable("MYSQL_PWD", server.Password)
            .Run();

    public Process Start()
    {
        new DataExchange(_state).Recover();
        File.Delete(_state.Started);
        bool isFenced = File.Exists(_state.Fence);
        string[] fence = _isMariaDb
            ? ["--read-only", "--transaction-read-only", "--skip-slave-start"]
            : ["--super-read-only", "--skip-replica-start"];
        // With MySQL, both versions have the node's server_id. GTIDs already keep a transaction from being applied twice.
        string data = _state.Data;
        if (_isMariaDb)
        {
            // mariadb-backup reads the path that the server names. A successor's guest points this one at these files.
            data = _state[$"data-{options.Hook["VM_VERSION"]}"];
            File.Delete(data);
            Directory.CreateSymbolicLink(data, "..");
        }
        return Mysqld(Program, data, options.Socket, OwnAccount(isFenced))
            .With(_forced.Except(Postponed()))
            .With(isFenced ? [.. fence, "--event-scheduler=OFF"] : [])
            .Spawn(hasPipes: false);
    }

    /// <summary>Runs a server without clients during an action. Recovery or an upgrade may take any time.</summary>
    public void RunPrivate(Tool program, string folder, string[] arguments, Action<Server> action, CancellationToken killed)
    {
        Server server = options.Server with { Address = Options.Temporary("vmproxy-copy.sock") };
        using RunningTool running = Mysqld(program, folder, server.Address, OwnAccount(isFenced: false))
            .With([.. PrivateOptions, .. arguments])
            .Start();
        using CancellationTokenRegistration kill = killed.Register(running.Kill);
        while (!running.HasExited && !File.Exists(PidFile(server.Address)))
            Thread.Sleep(50);
        if (running.HasExited)
            running.Wait();
        // On a socket, MySqlConnector can use caching_sha2_password only after another client has filled the server's cache.
        if (_isMariaDb)
            AwaitSocket(running, server);
        else
            options.Client("mysql", server).Run();
        try
        {
            action(server);
        }
        catch (HookException) when (_isMariaDb && folder == _state.Data)
        {
            // After an upgrade in place has failed on a full disk, the data might not survive a kill.
            running.Signal(Libc.Terminate);
            running.WaitFor(Timeout.InfiniteTimeSpan);
            throw;
        }
        running.Signal(Libc.Terminate);
        running.Wait();
    }

    public void Initialize(Tool program, string folder, string statements = "")
    {
        string socket = Options.Temporary("vmproxy-copy.sock");
        if (!_isMariaDb)
        {
            Mysqld(program, folder, socket, statements).With([.. PrivateOptions, "--initialize-insecure"]).Run();
            return;
        }
        // With --rpm, the script leaves the installation's own files alone.
        options
            .Program("mariadb-install-db", Configuration.Argument, $"--datadir={folder}", "--rpm", "--skip-test-db")
            .With("--auth-root-socket-user=root", $"--extra-file={Script(socket, $"FLUSH PRIVILEGES;\n{statements}")}")
            .With([.. PrivateOptions, "--skip-log-error"])
            .Run();
    }

    // MySQL allows that option only with gtid_mode = ON, for which an imported replica may still be waiting.
    private string[] Postponed()
    {
        File.Delete(_state.RestartDue);
        if (!Files.ReadOrEmpty(Path.Join(_state.Data, "mysqld-auto.cnf")).Contains("\"ON_PERMISSIVE\"", StringComparison.Ordinal))
            return [];
        File.WriteAllText(_state.RestartDue, "");
        return ["--replicate-same-server-id"];
    }

    private static Dictionary<string, string> LoginOf(StateFolder state) =>
        File.Exists(state.Login) ? StateFolder.Load(state.Login) : [];

    // MariaDB writes its process id before it has read the accounts.
    private static void AwaitSocket(RunningTool running, Server server)
    {
        try
        {
            while (!running.HasExited && !File.Exists(server.Address))
                Thread.Sleep(20);
            server.Open().Dispose();
        }
        catch (HookException) when (running.WaitFor(TimeSpan.FromSeconds(5)))
        {
            running.Wait();
            throw;
        }
    }

    private static string Script(string socket, string statements)
    {
        string script = Options.Temporary($"{Path.GetFileName(socket)}.sql");
        File.WriteAllText(script, $"SET @vmproxy = 1, sql_log_bin = 0, sql_mode = '', net_write_timeout = 60;\n{statements}\n");
        return script;
    }

    private static string PidFile(string socket) => Options.Temporary($"{Path.GetFileName(socket)}.pid");

    private static Tool Mysqld(Tool program, string data, string socket, string statements)
    {
        // After a crash, the process id in the lock file can belong to another process.
        Files.Delete($"{socket}.lock");
        Files.Delete(PidFile(socket));
        return program
            .With($"--datadir={data}", $"--socket={socket}")
            .With($"--init-file={Script(socket, statements)}", $"--pid-file={PidFile(socket)}", "--skip-log-error");
    }

    // Persisted variables override the command line, so the fence is repeated here, before the first client.
    private string OwnAccount(bool isFenced)
    {
        string accounts = string.Join(", ", Server.Accounts);
        // MariaDB's validation plugins could reject the password, for example as a repeated one. They do not see a hash.
        string hashed = string.Join(", ", Server.Accounts.Select(account => $"{account} IDENTIFIED BY PASSWORD 'HASH'"));
        if (_isMariaDb)
            return $"""
                SET SESSION tx_read_only = 0;
                SET @hash = CONCAT('*', UPPER(SHA1(UNHEX(SHA1('{options.Server.Password}')))));
                SET @strict = @@strict_password_validation
                    AND EXISTS (SELECT 1 FROM information_schema.plugins WHERE plugin_type = 'PASSWORD VALIDATION');
                EXECUTE IMMEDIATE IF(@strict, 'SET GLOBAL strict_password_validation = OFF', 'DO 0');
                EXECUTE IMMEDIATE REPLACE("CREATE OR REPLACE USER {hashed} PASSWORD EXPIRE NEVER", 'HASH', @hash);
                EXECUTE IMMEDIATE IF(@strict, 'SET GLOBAL strict_password_validation = ON', 'DO 0');
                GRANT ALL ON *.* TO {accounts};
                """;
        string login = $"IDENTIFIED WITH caching_sha2_password BY '{options.Server.Password}'";
        return $"""
            {(isFenced ? "SET GLOBAL event_scheduler = OFF;" : "")}
            SET @was = @@super_read_only, GLOBAL super_read_only = OFF;
            DROP USER IF EXISTS {accounts};
            CREATE USER {string.Join(", ", Server.Accounts.Select(account => $"{account} {login}"))}
                PASSWORD EXPIRE NEVER COMMENT 'VersionManager';
            GRANT ALL ON *.* TO {accounts};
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
