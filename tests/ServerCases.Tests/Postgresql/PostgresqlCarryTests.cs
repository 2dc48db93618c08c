namespace VersionManager.ServerCases.Postgresql;

/// <summary>Changes of roles and enums that race with reverse replication, or that the older version cannot have.</summary>
public sealed class PostgresqlCarryTests(CarryStory story) : IClassFixture<CarryStory>
{
    [Fact]
    public void Grant_ToNewRoleBeforeTheHook_ArrivesWithoutLogin() => story.AssertLines("new role", "f|f|t");

    [Fact]
    public void Follow_RolesExchangeNames_KeepsTheirPrivilegesApart() =>
        story.AssertLines("exchanged", "blue|SELECT", "green|UPDATE");

    [Fact]
    public void Follow_GrantorAndMemberDropped_DropsBoth() => story.AssertLines("dropped");

    [Fact]
    public void Follow_PasswordChanged_KeepsItsHashOutOfStreamAndComments() => story.AssertLines("hashes", "t|f", "t|f");

    [Fact]
    public void RenameValue_WhileWriterIsOpen_ReplicatesItsRow() => story.AssertLines("labels", "{late,first}");

    [Fact]
    public void AddValue_UsedInTransactionOfItsType_KeepsTheOrder() => story.AssertLines("sizes", "S", "M");

    [Fact]
    public void Follow_SuperusersPasswordNotInSettings_NamesTheOption() =>
        story.AssertContains("password", "Ready = False", "POSTGRES_PASSWORD", "NeedsRebuild = False");

    [Fact]
    public void Follow_TableIsNotReplicated_NamesItAndClaimsNoLag() =>
        story.AssertContains("unreplicated", "public.loose of database postgres", "LagBytes = ,");

    [Fact]
    public void Follow_NewerIsDown_FailsWithoutReport() => story.AssertFailed("down", "Cannot connect to version 2.0");

    [Fact]
    public void Follow_MembershipThatWouldGiveMoreRights_EndsReplication() =>
        story.AssertContains("membership", "NeedsRebuild = True", "blue in green has INHERIT or SET options", "member: f");
}

public sealed class CarryStory : PostgresqlStory
{
    protected override async Task PlayAsync()
    {
        Application.Settings["ACCEPT_FINDINGS"] = "CreateRoleWidens";
        await Application.StartWithQuickLoginAsync(
            Psql.Release("1.0", Servers.DebianPostgresql),
            Psql.Release("2.0", Servers.FromConda("postgresql=18"))
        );
        await Active.SqlAsync(
            """
            CREATE ROLE blue; CREATE ROLE green;
            CREATE TYPE state AS ENUM ('old', 'first'); CREATE TABLE orders (states state[])
            """
        );
        await Application.SwitchAsync("2.0");
        await ChangeRolesAsync();
        await ChangeEnumsAsync();

        await Active.SqlAsync($"ALTER ROLE postgres PASSWORD '{Psql.QuickSecret("rotated")}'");
        Record("password", $"{Readiness.Of(await Application.FollowAsync())}");
        Application.Settings["POSTGRES_PASSWORD"] = "rotated";
        await Newer.StopAsync();
        await Newer.StartEmptyAsync();
        Record("down", await Application.FollowAsync());
        await Application.StartAsync(Newer);
        await Active.SqlAsync("CREATE TABLE loose (body json); INSERT INTO loose VALUES ('1')");
        Record("unreplicated", $"{await Application.FollowUntilAsync()}");

        await Active.SqlAsync("GRANT green TO blue WITH INHERIT FALSE, SET FALSE");
        Readiness report = Readiness.Of(await Application.FollowAsync());
        Record(
            "membership",
            [$"{report}", .. await Older.SqlAsync("SELECT 'member: ' || pg_has_role('blue', 'green', 'MEMBER')")]
        );
    }

    private async Task ChangeRolesAsync()
    {
        const string Hash = "md50123456789abcdef0123456789abcdef";
        await Active.SqlAsync(
            $"""
            SELECT pg_create_logical_replication_slot('feed', 'test_decoding');
            GRANT SELECT ON orders TO green;
            ALTER ROLE blue RENAME TO other; ALTER ROLE green RENAME TO blue; ALTER ROLE other RENAME TO green;
            GRANT UPDATE ON orders TO green;
            CREATE ROLE brief; GRANT DELETE ON orders TO brief; DROP OWNED BY brief; DROP ROLE brief;
            CREATE ROLE "it's ""né=/" LOGIN CREATEROLE PASSWORD '{Hash}'; GRANT INSERT ON orders TO "it's ""né=/";
            SET ROLE "it's ""né=/"; CREATE ROLE team; CREATE ROLE helper IN ROLE team;
            """
        );
        const string NewRole =
            "SELECT rolcanlogin, rolcreaterole, has_table_privilege(oid, 'orders', 'INSERT') FROM pg_roles WHERE rolname ~ '^it'";
        await Older.WaitForRowAsync(NewRole);
        Record("new role", await Older.SqlAsync(NewRole));
        await Application.FollowUntilAsync(report => report.Warning?.Contains("[SlotNeedsReset]") == true);
        string[] stream = await Active.SqlAsync(
            $"""
            SELECT bool_or(data ~ 'brief'), bool_or(data ~ '{Hash}') FROM pg_logical_slot_get_changes('feed', NULL, NULL);
            SELECT pg_drop_replication_slot('feed');
            DROP ROLE helper; DROP OWNED BY "it's ""né=/"; DROP ROLE "it's ""né=/";
            """
        );
        string[] comments = await Older.SqlAsync(
            $"SELECT bool_or(rolpassword = '{Hash}'), bool_or(description ~ '{Hash}') FROM pg_authid, pg_shdescription"
        );
        Record("hashes", [.. stream, .. comments]);
        await Application.FollowUntilAsync();
        Record("dropped", await Older.SqlAsync("SELECT rolname FROM pg_roles WHERE rolname ~ '^it|helper|brief|_role_'"));
        Record(
            "exchanged",
            await Older.SqlAsync(
                """
                SELECT grantee::regrole, privilege_type FROM pg_class, aclexplode(relacl)
                WHERE relname = 'orders' AND grantee <> relowner
                """
            )
        );
    }

    private async Task ChangeEnumsAsync()
    {
        // The writer commits once the renaming waits for it, or has committed.
        await using RunningCommand writer = Active.StartSql(
            """
            DO $$BEGIN
                INSERT INTO orders VALUES ('{old,first}');
                WHILE NOT EXISTS (SELECT FROM pg_locks WHERE NOT granted UNION SELECT FROM pg_enum WHERE enumlabel = 'late') LOOP
                    PERFORM pg_sleep(0.005);
                END LOOP;
            END$$;
            """
        );
        await Active.WaitForRowAsync("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'");
        await Active.SqlAsync("ALTER TYPE state RENAME VALUE 'old' TO 'late'");
        (await writer.FinishAsync()).Require("writer");
        await Active.SqlAsync(
            """
            BEGIN; CREATE TYPE size AS ENUM ('M'); ALTER TYPE size ADD VALUE 'S' BEFORE 'M';
            CREATE TABLE shirts (size size PRIMARY KEY); INSERT INTO shirts VALUES ('M'), ('S'); COMMIT;
            """
        );
        await Older.WaitForRowAsync("TABLE shirts");
        Record("labels", await Older.SqlAsync("TABLE orders"));
        Record("sizes", await Older.SqlAsync("TABLE shirts ORDER BY 1"));
    }
}
