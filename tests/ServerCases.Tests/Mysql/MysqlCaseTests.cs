using VersionManager.ServerCases.Batches;

namespace VersionManager.ServerCases.Mysql;

public sealed class MysqlCaseTests(MysqlBatch batch) : CaseTests<MysqlBatch>(batch);

/// <summary>From MySQL 8.0 to 8.4 by a clone, and back by a logical copy, because 8.0 cannot apply a statement.</summary>
public sealed class MysqlBatch : RecipeBatch
{
    public override string Name => "mysql";

    protected override Release Older => MysqlClient.Oracle("1.0");

    protected override Release Newer => MysqlClient.Oracle("2.0");

    protected override async Task PrepareRollbackAsync(Application application)
    {
        await application.Active.SqlAsync("CREATE ROLE flusher; GRANT FLUSH_PRIVILEGES ON *.* TO flusher; DROP ROLE flusher");
        Assert.False((await application.FollowUntilAsync(report => report.Stalled)).Ready);
    }

    protected override void CheckRollback(Cutover cutover)
    {
        Assert.Contains("will be copied", cutover["check"].LastLine, StringComparison.Ordinal);
        Assert.True(File.Exists(cutover.Target.PathOf("/var/lib/mysql/.vmproxy/replaced/mysql.ibd")), "The old data is gone.");
    }
}
