namespace VersionManager.ServerCases.Postgresql;

/// <summary>The tables of Debian's extensions keep their rows in logical copies, forward and back.</summary>
public sealed class PostgresqlExtensionTests(ExtensionStory story) : IClassFixture<ExtensionStory>
{
    [Fact]
    public void LogicalCopy_TextOfValuesLosesDigits_Fails() =>
        story.AssertFailed("digits", "differs from the source in public.unit_units");

    [Theory]
    [InlineData("upgrade with reverse replication")]
    [InlineData("quick rollback")]
    [InlineData("upgrade without reverse replication")]
    [InlineData("full rollback")]
    public void Switch_TablesOfExtensions_LosesNoRowOrSequence(string step) => story.AssertLines(step);

    [Theory]
    [InlineData("upgrade with reverse replication", "1 1")]
    [InlineData("quick rollback", "1 1")]
    [InlineData("upgrade without reverse replication", "1 2")]
    [InlineData("full rollback", "2 2")]
    public void LogicalCopy_ReplacesDatabaseOfPgCron_RunsStartJobOnce(string step, string runs) =>
        story.AssertLines($"starts after the {step}", runs);

    [Fact]
    public void Check_TableHasOtherColumnsInTheTarget_Refuses() =>
        story.AssertFailed("other columns", "pgq.retry_queue has other columns", "POSTGRES_COPY_METHOD");

    [Fact]
    public void Check_OnlyTheTargetHasTable_Refuses() =>
        story.AssertFailed("added table", "adds pgq.retry_queue, which would stop a rollback");
}

public sealed class ExtensionStory : CronServerStory
{
    // The long job stays. With pg_cron 1.4, it would block DROP DATABASE in the cleanup of a logical copy.
    protected override async Task PlayAsync()
    {
        Application.Settings["POSTGRES_COPY_METHOD"] = "logical";
        await StartWithJobsAsync();
        await Active.SqlAsync($"DELETE FROM cron.job WHERE jobname = 'tick';{Psql.Include("extensions.sql")}");
        await RecordAbortAsync("digits", "2.0");
        await Active.SqlAsync(
            """
            SET extra_float_digits = 3;
            DELETE FROM unit_units WHERE unit <> unit::text::unit OR unit::text <> unit::text::unit::text
            """
        );

        await StepAsync("upgrade with reverse replication", "2.0", CopyMethod.Logical, starts: 1);
        await StepAsync("quick rollback", "1.0", CopyMethod.Followed, starts: 1);
        Application.Settings["POSTGRES_REVERSE_REPLICATION"] = "no";
        await StepAsync("upgrade without reverse replication", "2.0", CopyMethod.Logical, starts: 2);
        await StepAsync("full rollback", "1.0", CopyMethod.Logical, starts: 2);

        await Active.SqlAsync("ALTER TABLE pgq.retry_queue ADD extra int");
        Record("other columns", await Application.CheckAsync("2.0"));
        await Active.SqlAsync("ALTER EXTENSION pgq DROP TABLE pgq.retry_queue; DROP TABLE pgq.retry_queue");
        Record("added table", await Application.CheckAsync("2.0"));
    }

    private async Task StepAsync(string name, string version, CopyMethod method, int starts)
    {
        await RecordLostContentsAsync(name, version, method);
        await WaitForStartsAsync(starts);
        RecordStarts($"starts after the {name}");
    }
}
