namespace VersionManager.ServerCases.Postgresql;

/// <summary>A physical copy is compared page by page, and only what differs or is written later is hashed.</summary>
public sealed class PostgresqlPageTests(PageStory story) : IClassFixture<PageStory>
{
    [Fact]
    public void Final_UnchangedPages_AreNotHashed() =>
        Assert.Matches(@"^all rows by checksum, except in \d{4} pages that have the same bytes", story["method"].Text);

    [Theory]
    [InlineData("public.flipped_row")]
    [InlineData("public.flipped_toast")]
    [InlineData("index public.flipped_btree_pkey")]
    [InlineData("public.planted")]
    public void Switch_Difference_IsRepaired(string name) =>
        Assert.Contains($"{name} of database postgres", story["repaired"].Lines);

    [Fact]
    public void Switch_TablesThatClientsWrite_RaiseNoFalseAlarm() =>
        Assert.DoesNotMatch("intact|busy|rewritten", story["repaired"].Text);

    [Fact]
    public void Switch_UncheckedIndex_IsKeptOnlyIfItsBytesAndKeysAreTheSame() =>
        story.AssertLines("kept", "flipped_gin_tags|f", "intact_bloom|f", "intact_expression|f", "intact_tags|t");

    [Fact]
    public void Switch_Rows_AreTheSources() => story.AssertLines("rows", story["original rows"].Lines);

    [Fact]
    public void Compare_OnRequest_HashesEveryRow() =>
        story.AssertContains("comparison", "Method = rows by checksum, definitions", "Coverage = 1,");
}

/// <summary>With very many tables, the indexes of small ones are compared by their bytes too.</summary>
public sealed class PostgresqlPageOfSmallTableTests(SmallPageStory story) : IClassFixture<SmallPageStory>
{
    [Fact]
    public void Switch_FlippedBytes_AreRepairedAndNothingElse() =>
        Assert.Equal(
            ["index public.small_2_pkey of database postgres", "public.small_1 of database postgres"],
            story["repaired"].Lines.Distinct().Order(StringComparer.Ordinal)
        );
}

/// <summary>A page that is damaged on the source has the same bytes in the copy.</summary>
public sealed class PostgresqlPageWithWrongChecksumTests(RottenPageStory story) : IClassFixture<RottenPageStory>
{
    [Fact]
    public void Switch_Aborts() => story.AssertContains("abort", "invalid page in block 300");
}

public sealed class RottenPageStory : PostgresqlStory
{
    protected override async Task PlayAsync()
    {
        Application.Settings["POSTGRES_COPY_METHOD"] = "physical";
        Application.Settings["POSTGRES_INITDB_ARGS"] = "--data-checksums";
        await StartAsync();
        string[] path = await Older.SqlAsync(
            """
            CREATE TABLE rotten WITH (autovacuum_enabled = off) AS SELECT id, repeat('x', 400) FROM generate_series(1, 22000) id;
            VACUUM ANALYZE rotten;
            CHECKPOINT;
            SELECT current_setting('data_directory') || '/' || pg_relation_filepath('rotten')
            """
        );
        await Older.RunAsync(["sh", "-ec", $"printf y | dd of={path[0]} bs=1 seek={301 * 8192 - 20} conv=notrunc"]);

        await RecordAbortAsync("abort", "2.0");
    }
}

public sealed class SmallPageStory : DamagedCopyStory
{
    protected override async Task PlayAsync()
    {
        Application.Settings["POSTGRES_COPY_METHOD"] = "physical";
        await StartAsync();
        await Older.SqlAsync(
            """
            SELECT format('CREATE TABLE small_%s (id int PRIMARY KEY, body text)', number),
                format($$INSERT INTO small_%s SELECT id, repeat('x', 40) FROM generate_series(1, 50) id$$, number)
            FROM generate_series(1, 1001) number \gexec
            """
        );
        Cutover cutover = await BeginDamagedAsync("('small_1'::regclass, 0, 20), ('small_2_pkey', 1, 40)");

        await cutover.SwitchAsync();

        Record("repaired", cutover.Verifications.SelectMany(each => each.Repaired));
    }
}

public sealed class PageStory : DamagedCopyStory
{
    private const string Rows = """
        SELECT format('SELECT count(*), sum(hashtext(t::text)) FROM %I t', relname) FROM pg_class
        WHERE relkind = 'r' AND relnamespace = 'public'::regnamespace AND relname <> 'busy' ORDER BY relname \gexec
        """;

    // A byte of a row, of a TOAST chunk, of a key in a leaf, and of a GIN page.
    private const string Damage = """
        ('flipped_row'::regclass, 300, 20), ((SELECT reltoastrelid FROM pg_class WHERE relname = 'flipped_toast'), 3, 20),
        ('flipped_btree_pkey', 20, 42), ('flipped_gin_tags', 2, 20)
        """;

    protected override async Task PlayAsync()
    {
        Application.Settings["POSTGRES_COPY_METHOD"] = "physical";
        Application.Settings["POSTGRES_PAUSE_COPY_MB"] = "64";
        await StartAsync();
        await Older.SqlAsync(Psql.Include("pages.sql"));
        await RecordSqlAsync("original rows", Rows);
        Cutover cutover = await BeginDamagedAsync(Damage);
        var load = new PostgresqlLoad(
            "UPDATE busy SET body = random() WHERE id = (SELECT 1 + (random() * 21000)::int) RETURNING 1"
        );
        await load.StartAsync(Older);

        await cutover.SwitchAsync(async () =>
        {
            await Older.SqlAsync("VACUUM FULL rewritten");
            await Newer.UnfencedSqlAsync("DELETE FROM planted WHERE id = 5555");
        });

        await load.StopAsync();
        Record("method", cutover["final"].Verification!.Method);
        Record("repaired", cutover.Verifications.SelectMany(each => each.Repaired));
        await RecordSqlAsync("rows", Rows);
        await RecordSqlAsync(
            "kept",
            "SELECT relname, relfilenode = oid FROM pg_class WHERE relname ~ '^(intact_[^p]|flipped_gin_tags)' ORDER BY 1"
        );
        await Application.FollowUntilAsync();
        Record("comparison", $"{(await Application.FollowAsync(comparesEverything: true)).Verification}");
    }
}

public abstract class DamagedCopyStory : PostgresqlStory
{
    // Its pg_upgrade first changes a byte of the recovered backup at each place: a relation, a block, and the bytes to its end.
    protected async Task<Cutover> BeginDamagedAsync(string places)
    {
        const string Script = """
            mkdir /tmp/bin && cd /tmp/bin && ln -s "$POSTGRES_BIN"/* . && rm pg_upgrade
            printf '#!/bin/sh -e\n%s\nexec %s/pg_upgrade "$@"\n' "$0" "$POSTGRES_BIN" >pg_upgrade && chmod +x pg_upgrade
            """;
        string[] commands = await Older.SqlAsync(
            $"""
            SELECT format('printf y | dd of=backup/%s bs=1 seek=%s conv=notrunc',
                pg_relation_filepath(relation), (block + 1) * 8192 - back)
            FROM (VALUES {places}) places (relation, block, back)
            """
        );
        await Newer.RunAsync(["sh", "-ec", Script, string.Join('\n', commands)]);
        Cutover cutover = Application.BeginCutover("2.0");
        cutover.Variables["POSTGRES_BIN"] = "/tmp/bin";
        return cutover;
    }
}
