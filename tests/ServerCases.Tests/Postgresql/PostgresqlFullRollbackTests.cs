using VersionManager.TestNetwork;

namespace VersionManager.ServerCases.Postgresql;

/// <summary>Changes that end reverse replication never fail a client, and the rollback copies them, with tablespaces.</summary>
public sealed class PostgresqlFullRollbackTests(FullRollbackStory story) : IClassFixture<FullRollbackStory>
{
    [Theory]
    [InlineData("upgrade")]
    [InlineData("rollback")]
    public void LogicalCopy_Tablespaces_KeepsTheirPropertiesAndContents(string step) =>
        story.AssertLines($"after the {step}", story[$"before the {step}"].Lines);

    [Fact]
    public void Ddl_ThatIsNotCarried_Succeeds() => story.AssertLines("DDL");

    [Fact]
    public void Check_AfterDdlThatIsNotCarried_NamesIt() =>
        story.AssertFinding("plan", "ReverseReplicationEnded", "CREATE TABLE AS public.late in database postgres");

    [Fact]
    public void Databases_DroppedRenamedAndCopied_Succeed() => story.AssertLines("databases");

    [Fact]
    public void Follow_DatabaseDropped_EndsReplication() => story.AssertContains("report", "Ready: False", "database one");

    [Theory]
    [InlineData("leftovers of replication")]
    [InlineData("leftovers of the rollback")]
    public void Teardown_AfterReplicationHasEnded_LeavesNothing(string moment) => story.AssertLines(moment);

    [Fact]
    public void FullRollback_AfterDdl_HasTheNewTableAndDatabase() => story.AssertLines("rows", "2", "2");

    [Fact]
    public void FullRollback_NewTablespace_GetsFolderOfTheOlderVersion() =>
        story.AssertContains("location", "/versionmanager-server-1.0/");

    [Fact]
    public void PhysicalCopy_ReplacesEarlierCopy_DeletesItsTablespaces() => story.AssertLines("replaced copies");

    [Fact]
    public void PhysicalCopy_OlderVersionStillExists_KeepsItsTablespaces() => Assert.NotEmpty(story["older copies"].Lines);

    [Fact]
    public void Prune_OlderStateDeleted_KeepsOwnTablespaces() => story.AssertLines("own copies", "2 folders", "2");

    [Fact]
    public void Prune_OlderStateDeleted_KeepsTheOperatorsFolders() => Assert.Equal(2, story["operator's folders"].Lines.Length);
}

public sealed class FullRollbackStory : PostgresqlStory
{
    private const string Lists = "CREATE TABLE lists (id int PRIMARY KEY); INSERT INTO lists VALUES (1), (2);";

    // Guests have their own /tmp, and do not see mounts in /var/lib.
    private readonly string _disk = $"/var/tmp/server-cases-{Guid.NewGuid():N}";

    protected override async Task PlayAsync()
    {
        // pg_upgrade refuses tablespaces within one major version.
        Release newer = Psql.Release("2.0", Programs.Newer()).WithHook("verify", "bash", $"{Psql.Folder}/compare.sh");
        Directory.CreateDirectory(_disk);
        try
        {
            using var disk = new SmallDisk(kilobytes: 1 << 20, _disk);
            Tool.Run("install", "-d", "-o", "postgres", _disk, $"{_disk}/first", $"{_disk}/second", $"{_disk}/third");
            Application.Settings["POSTGRES_TABLESPACE_FOLDERS"] = _disk;
            await Application.StartWithQuickLoginAsync(Psql.Release("1.0", Programs.Older), newer);
            await UpgradeAsync();
            await EndReplicationAsync();
            await RollBackAsync();
            await PruneAsync();
        }
        finally
        {
            Directory.Delete(_disk);
        }
    }

    private async Task UpgradeAsync()
    {
        await Active.SqlAsync(
            $"""
            {Lists}
            CREATE TABLE twins AS VALUES (1), (1); ALTER TABLE twins REPLICA IDENTITY NOTHING;
            CREATE ROLE keeper; CREATE ROLE tenant;
            CREATE TABLESPACE "it's first" OWNER keeper LOCATION '{_disk}/first' WITH (seq_page_cost = 2);
            GRANT CREATE ON TABLESPACE "it's first" TO tenant; COMMENT ON TABLESPACE "it's first" IS 'quick';
            ALTER TABLE lists SET TABLESPACE "it's first";
            CREATE TABLESPACE second LOCATION '{_disk}/second';
            CREATE DATABASE one; CREATE DATABASE two;
            \connect two
            {Lists}
            """
        );
        await SwitchWithTablespacesAsync("upgrade", "2.0");
        await Application.FollowUntilAsync();
    }

    private async Task EndReplicationAsync()
    {
        await RecordSqlAsync(
            "DDL",
            """
            CREATE TABLE late AS SELECT 1 AS n; UPDATE late SET n = 2;
            CREATE FUNCTION pg_temp.plain() RETURNS void LANGUAGE sql AS $$ALTER TABLE twins SET UNLOGGED$$;
            CREATE PROCEDURE pg_temp.built() LANGUAGE plpgsql AS $$BEGIN EXECUTE $q$ALTER TABLE twins SET UNLOGGED$q$; END$$;
            BEGIN; SELECT FROM pg_temp.plain(); ROLLBACK;
            BEGIN; CALL pg_temp.built(); ROLLBACK;
            ALTER TABLE twins SET UNLOGGED;
            ALTER TABLE lists DROP CONSTRAINT lists_pkey; DELETE FROM lists;
            """
        );
        Record("plan", await Application.CheckAsync("1.0"));
        await RecordSqlAsync("databases", "DROP DATABASE one; CREATE DATABASE third TEMPLATE two;");
        // The sender has connected again, and would make the next command fail.
        await Active.WaitForRowAsync("SELECT 1 FROM pg_replication_slots WHERE database = 'two' AND active");
        await Active.SqlAsync("ALTER DATABASE two RENAME TO second; DROP DATABASE second WITH (FORCE);");
        await RecordReportAsync("report", "has ended");
        Record("leftovers of replication", await Active.LeftoversAsync());
    }

    private async Task RollBackAsync()
    {
        await Active.SqlAsync(
            $"""
            DROP TABLESPACE second; CREATE TABLESPACE third OWNER tenant LOCATION '{_disk}/third';
            ALTER TABLE late SET TABLESPACE third; ALTER DATABASE template1 SET TABLESPACE third;
            ALTER TABLESPACE "it's first" OWNER TO tenant; DROP ROLE keeper;
            """
        );
        await SwitchWithTablespacesAsync("rollback", "1.0");
        Record("leftovers of the rollback", await Active.LeftoversAsync());
        await RecordSqlAsync("rows", "TABLE late;\n\\connect third\nSELECT count(*) FROM lists");
        await RecordSqlAsync("location", "SELECT pg_tablespace_location(oid) FROM pg_tablespace WHERE spcname = 'third'");
    }

    private async Task PruneAsync()
    {
        await Active.SqlAsync("DROP DATABASE third");
        string[] replaced = CopiesOf("2.0");
        Assert.NotEmpty(replaced);
        Application.Settings["POSTGRES_COPY_METHOD"] = "physical";
        await SwitchAsync("2.0", CopyMethod.Physical);
        Record("replaced copies", replaced.Intersect(CopiesOf("2.0")));
        Record("older copies", CopiesOf("1.0"));

        await DeleteOlderStateAsync();
        await Wait.UntilSlowAsync(() => Task.FromResult(CopiesOf("1.0") is []));
        Record("own copies", [$"{CopiesOf("2.0").Length} folders", .. await Active.SqlAsync("TABLE late")]);
        Record(
            "operator's folders",
            [.. Directory.GetDirectories($"{_disk}/first"), .. Directory.GetDirectories($"{_disk}/third")]
        );
    }

    // The recipe looks for a mount of a deleted folder. A real guest has a mount for each state folder of its predecessor.
    private async Task DeleteOlderStateAsync()
    {
        const string Mount = """
            state=/run/vm/versions/1.0/state
            mkdir /run/older && mount --bind $state/0 /run/older
            mount -t tmpfs tmpfs $state && mkdir $state/0 && mount --bind /run/older $state/0
            """;
        Tool.Run("nsenter", "--target", Newer.PathOf("").Split('/')[2], "--mount", "--pid", "sh", "-ec", Mount);
        await Older.StopAsync();
        (await Application.FollowAsync("unfollow")).Require("unfollow");
        Directory.Delete(Older.Node.StateFolder("1.0"), recursive: true);
    }

    private async Task SwitchWithTablespacesAsync(string step, string version)
    {
        Record($"before the {step}", await Active.SqlAsync(Psql.Include("tablespaces.sql")));
        await SwitchAsync(version, CopyMethod.Logical);
        Record($"after the {step}", await Active.SqlAsync(Psql.Include("tablespaces.sql")));
    }

    private string[] CopiesOf(string version) => Directory.GetDirectories($"{_disk}/versionmanager-server-{version}");
}
