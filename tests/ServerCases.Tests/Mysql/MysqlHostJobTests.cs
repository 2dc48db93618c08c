namespace VersionManager.ServerCases.Mysql;

public sealed class MysqlHostJobTests(MysqlHostJobStory story) : HostJobTests(story), IClassFixture<MysqlHostJobStory>;

/// <summary>MySQL 8.0 and 8.4, with the binary log in the data directory.</summary>
public sealed class MysqlHostJobStory : HostJobStory
{
    protected override int LogFolder => 0;

    protected override string ReloadTls => "ALTER INSTANCE RELOAD TLS";

    protected override Release ReleaseOf(string version) =>
        MysqlClient.Oracle(version, "log_bin = mysql-bin", "ssl_cert = cert.pem", "ssl_key = key.pem");
}
