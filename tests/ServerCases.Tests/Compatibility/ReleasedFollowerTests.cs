using VersionManager.ServerCases.Postgresql;
using VersionManager.TestNetwork;

namespace VersionManager.ServerCases.Compatibility;

/// <summary>Rebuilds of a PostgreSQL follower that has the released recipe, pg_cron and a standby.</summary>
public sealed class ReleasedFollowerTests(ReleasedFollowerStory story) : IClassFixture<ReleasedFollowerStory>
{
    [Fact]
    public void Upgrade_TargetIsStandby_PlansItsPromotion() => story.AssertContains("plan", "plan: copy Promotes version 2.0");

    [Fact]
    public void Rebuild_OnStandby_OnlyReports() => story.AssertContains("standby", "streams from its primary");

    [Fact]
    public void Rebuild_WithPgCron_KeepsItsJobsSuspended() => story.AssertLines("cron", "vmproxy_suspended_pg_cron");

    [Fact]
    public void AcceptDataLoss_DuringRebuild_ActivatesTheWholeOldCopy() =>
        story.AssertLines("activated", story["old copy"].Lines);

    [Fact]
    public void AcceptDataLoss_DuringRebuild_LeavesNothing() => story.AssertLines("leftovers");
}

public sealed class ReleasedFollowerStory : PostgresqlStory
{
    protected override int Nodes => 2;

    protected override async Task PlayAsync()
    {
        var program = new ReleasedProgram();
        Assert.SkipWhen(program.Folder is null, $"The git history of this checkout lacks {program.Commit}.");
        string folder = Directory.CreateTempSubdirectory("server-cases-").FullName;
        try
        {
            string stored = Checkout.PathOf($"tests/StoredFiles/{program.Commit}-recipes/postgresql.tar.xz");
            Tool.Run("tar", "-xf", stored, "-C", folder, "--strip-components=1", "release");
            Release current = Psql.Release("2.0", Servers.DebianPostgresql)
                .Opened()
                .WithLines("postgresql.conf", "shared_preload_libraries = 'pg_cron'");
            await UpgradeAsync(
                current with
                {
                    Version = "1.0",
                    RecipeFolder = $"{folder}/recipe",
                    ProgramFolder = program.Folder,
                },
                current
            );
            await RebuildAsync();
            await LoseNewerDuringRebuildAsync();
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private async Task UpgradeAsync(Release older, Release newer)
    {
        Guest standby = Application.Add(older)[1];
        await Application.StartAsync(Older);
        await Older.SqlAsync(
            $"ALTER ROLE postgres PASSWORD '{Psql.QuickSecret(Psql.Password)}'; CREATE EXTENSION pg_cron; "
                + "CREATE TABLE notes (n int)"
        );
        await standby.StartEmptyAsync();
        const string Backup = "PGPASSWORD=$POSTGRES_PASSWORD $POSTGRES_BIN/pg_basebackup -R -c fast -D $VM_STATE/data -h $0";
        await standby.RunAsync(["sh", "-c", Backup, Older.Node.Address]);
        await Application.StartAsync(standby);

        await Application.StartWithQuickLoginAsync(newer);
        await Newer.RunAsync(["sh", "-c", "touch $VM_STATE/data/standby.signal"]);
        await Newer.StopAsync();
        await Application.StartAsync(Newer);
        Record("plan", (await SwitchAsync("2.0", CopyMethod.Logical))["check"]);
    }

    // Reverse replication still runs, and a consumer's slot would refuse a rollback.
    private async Task RebuildAsync()
    {
        await Active.SqlAsync("SELECT pg_create_logical_replication_slot('feed', 'pgoutput')");
        Record("standby", await Application.GuestsOf("2.0")[1].StartRebuild(Application.Members).FinishAsync());
        (await Application.FollowAsync(rebuilds: true)).Require("rebuild");
        await Application.FollowUntilAsync(report => report.Warning?.Contains("[SlotNeedsReset]") == true);
        await Active.SqlAsync("INSERT INTO notes VALUES (1)");
        await Application.GuestsOf("1.0")[1].WaitForRowAsync("TABLE notes");
        Record("cron", await Older.SqlAsync("SELECT extname FROM pg_extension WHERE extname ~ 'cron'"));
    }

    // The copy of the first database already streams.
    private async Task LoseNewerDuringRebuildAsync()
    {
        Record("old copy", await Older.SqlAsync(RebuildStory.Contents));
        await Active.SqlAsync("CREATE DATABASE added; CREATE ROLE added");
        await Active.SqlAsync("CREATE TABLE padding AS SELECT repeat('x', 100000) FROM generate_series(1, 300)", "added");
        await using RunningCommand rebuild = await Active.StartSlowRebuildAsync(Application.Members);
        await Active.SqlAsync("INSERT INTO notes VALUES (2)");
        await Application.AcceptDataLossAsync("1.0");
        await RecordSqlAsync("activated", RebuildStory.Contents);
        Record("leftovers", await Active.LeftoversAsync());
    }
}
