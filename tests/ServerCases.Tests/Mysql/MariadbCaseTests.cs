using VersionManager.ServerCases.Batches;

namespace VersionManager.ServerCases.Mysql;

[Trait(Servers.Trait, Servers.Debian)]
public sealed class MariadbCaseTests(MariadbBatch batch) : CaseTests<MariadbBatch>(batch);

/// <summary>Debian's server on both sides: forward with mariadb-backup, and back by replication.</summary>
public sealed class MariadbBatch : RecipeBatch
{
    public override string Name => "mariadb";

    protected override Release Older => MysqlClient.Mariadb("1.0");

    protected override Release Newer => MysqlClient.Mariadb("2.0");

    protected override Task PrepareRollbackAsync(Application application) =>
        application.FollowUntilAsync(report => report.Ready || report.Stalled);

    protected override void CheckRollback(Cutover cutover) =>
        Assert.Contains("catches up by replication.", cutover["check"].LastLine, StringComparison.Ordinal);
}
