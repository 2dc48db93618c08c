namespace VersionManager.ServerCases.Postgresql;

/// <summary>What replication does not carry aborts an upgrade, and never fails a client.</summary>
public sealed class PostgresqlAbortTests(AbortStory story) : IClassFixture<AbortStory>
{
    public static TheoryData<string> Changes => [.. AbortStory.Changes.Keys];

    [Fact]
    public void Start_BeforeAnySwitch_TakesNoWrites() => story.AssertFailed("early write", "read-only transaction");

    [Theory]
    [MemberData(nameof(Changes))]
    public void AssertReplicable_AfterDdl_NamesIt(string change) =>
        story.AssertFailed(change, $"Changed during the copy: {change}");

    [Fact]
    public void Final_TransactionPrepared_Fails() => story.AssertFailed("prepared", "Prepared transaction 'late' is open");

    [Theory]
    [InlineData("template database template1")]
    [InlineData("database late, role late")]
    [InlineData("CREATE TABLE AS public.late")]
    public void Final_AfterChange_Fails(string change) => story.AssertFailed(change, $"Changed during the copy: {change}");

    [Fact]
    public void Cleanup_AfterAbort_LeavesNothing() => story.AssertLines("leftovers");

    [Fact]
    public void Cleanup_AfterAbort_RestoresReplicaIdentities() => story.AssertLines("full identities", "captured");

    [Fact]
    public void Precopy_CopyDiffers_Fails() => story.AssertFailed("drift", "The copy differs from the source in public.drifting");

    [Fact]
    public void Check_RestoreChangesADefinition_NamesTheDifference() =>
        story.AssertFinding("tried", "DefinitionChanges", AbortStory.LostOrder);

    [Fact]
    public void Precopy_RestoreChangesADefinition_SaysThatAnotherCopyWouldToo() =>
        story.AssertFailed("untried", $"{AbortStory.LostOrder}. Another copy would differ too.");
}

public sealed class AbortStory : PostgresqlStory
{
    /// <summary>Adds a table whose rows no copy can reproduce.</summary>
    public const string Drift = """
        CREATE FUNCTION unstable() RETURNS float8 IMMUTABLE LANGUAGE sql AS 'SELECT random()';
        CREATE TABLE drifting (n float8 GENERATED ALWAYS AS (unstable()) STORED);
        INSERT INTO drifting DEFAULT VALUES;
        """;

    public const string LostOrder = "index public.descending_pkey of database postgres (indoption is '3', but '0' in the copy)";

    public static readonly Dictionary<string, string> Changes = new()
    {
        ["ALTER TABLE lists_pkey"] = "ALTER TABLE lists DROP CONSTRAINT lists_pkey; DELETE FROM lists;",
        ["DROP TABLE public.twins"] = "DROP TABLE twins;",
        ["object owners"] = "REASSIGN OWNED BY shop TO readers;",
    };

    protected override async Task PlayAsync()
    {
        await StartAsync(release => release.WithLines("postgresql.conf", "max_prepared_transactions = 2"));
        Record("early write", await Newer.TrySqlAsync("CREATE TABLE early ()"));
        await Active.SqlAsync(
            """
            CREATE ROLE shop; CREATE ROLE readers;
            CREATE TABLE lists (id int PRIMARY KEY); INSERT INTO lists VALUES (1); ALTER TABLE lists OWNER TO shop;
            CREATE TABLE twins AS VALUES (1), (1);
            CREATE TABLE keyless AS SELECT 1 AS n;
            CREATE TABLE captured (id int PRIMARY KEY); ALTER TABLE captured REPLICA IDENTITY FULL;
            \connect template1
            CREATE TABLE seeded AS SELECT 1 AS id;
            """
        );
        Cutover cutover = Application.BeginCutover("2.0");
        await cutover.RunAsync("check", "precopy");
        // The final copy makes the same call. Here its error undoes the change.
        foreach ((string name, string script) in Changes)
            await RecordSqlAsync(name, $"BEGIN; {script} CALL vmproxy_cutover.assert_replicable();");

        // One copy serves all cases, because the final copy looks for each change before it looks for those above it.
        await FailFinalAsync("prepared", "BEGIN; INSERT INTO lists VALUES (2); PREPARE TRANSACTION 'late';");
        await Active.SqlAsync("COMMIT PREPARED 'late'");
        await FailFinalAsync("template database template1", "\\connect template1\nUPDATE seeded SET id = 2;");
        await FailFinalAsync("database late, role late", "CREATE ROLE late; CREATE DATABASE late;");
        await FailFinalAsync(
            "CREATE TABLE AS public.late",
            $"CREATE TABLE late AS SELECT 1 AS n; UPDATE late SET n = 2; {string.Concat(Changes.Values)}"
        );
        await cutover.AbortAsync();
        Record("leftovers", [.. await Older.LeftoversAsync(), .. await Newer.LeftoversAsync()]);
        await RecordSqlAsync("full identities", "SELECT relname FROM pg_class WHERE relreplident = 'f'");

        // No dump has the sort order of a primary key.
        await Active.SqlAsync(
            """
            DROP DATABASE late;
            CREATE TABLE descending (id int PRIMARY KEY);
            UPDATE pg_index SET indoption = '3' WHERE indrelid = 'descending'::regclass;
            """
        );
        Record("tried", await Application.CheckAsync("2.0"));
        // The check does not restore an index that has an ordinary role's function.
        Application.Settings["ACCEPT_FINDINGS"] = "CodeRunsAsSuperuser:shop";
        await Active.SqlAsync(
            """
            CREATE FUNCTION half(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1 / 2';
            ALTER FUNCTION half OWNER TO shop;
            CREATE INDEX ON descending (half(id));
            """
        );
        await RecordAbortAsync("untried", "2.0");

        await Active.SqlAsync($"DROP TABLE descending; {Drift}");
        await RecordAbortAsync("drift", "2.0");

        async Task FailFinalAsync(string name, string script)
        {
            await Active.SqlAsync(script);
            await cutover.RunAsync("pause", "deactivate");
            Record(name, (await cutover.TryRunAsync("final"))[0]);
            await cutover.RunAsync("activate");
        }
    }
}
