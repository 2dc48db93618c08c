using VersionManager.Recipes.Mysql.Servers;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Mysql.Instance;

internal sealed class MysqlLauncher(Options options) : Launcher(options)
{
    public const string ClonePlugin = "--plugin-load-add=mysql_clone.so";

    protected override string[] OwnPrivateOptions =>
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

    protected override string[] FenceOptions => ["--super-read-only", "--skip-replica-start"];

    protected override string SystemFile => "mysql.ibd";

    public override void Initialize(Tool program, string folder, string statements = "") =>
        Mysqld(program, folder, PrivateSocket, statements).With([.. PrivateOptions, "--initialize-insecure"]).Run();

    protected override string DefaultsFor(string origin) => Configuration.Defaults;

    // Both versions have the node's server_id. GTIDs already keep a transaction from being applied twice.
    protected override string[] ForcedFor(Dictionary<string, string> stated, string serverId) =>
        ["--replicate-same-server-id", ClonePlugin];

    // MySQL allows that option only with gtid_mode = ON, for which an imported replica may still be waiting.
    protected override string[] Postponed()
    {
        File.Delete(State.RestartDue);
        if (!Files.ReadOrEmpty(Path.Join(State.Data, "mysqld-auto.cnf")).Contains("\"ON_PERMISSIVE\"", StringComparison.Ordinal))
            return [];
        File.WriteAllText(State.RestartDue, "");
        return ["--replicate-same-server-id"];
    }

    // On a socket, MySqlConnector can use caching_sha2_password only after another client has filled the server's cache.
    protected override void AwaitLogin(RunningTool running, Server server) => Options.Client("mysql", server).Run();

    // Persisted variables override the command line, so the fence is repeated here, before the first client.
    protected override string OwnAccount(bool isFenced)
    {
        string accounts = string.Join(", ", Server.Accounts);
        string login = $"IDENTIFIED WITH caching_sha2_password BY '{Options.Server.Password}'";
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
}
