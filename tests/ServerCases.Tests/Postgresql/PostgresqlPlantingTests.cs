namespace VersionManager.ServerCases.Postgresql;

/// <summary>
/// Each seed plants one difference in a table of its own, in the copy, while clients write to all those tables. Up to forty
/// seeds share five switches. VM_SEED_COUNT is also the number of comparisons without a planting.
/// </summary>
public sealed class PostgresqlPlantingTests(PlantingStory story) : IClassFixture<PlantingStory>
{
    public static TheoryData<int> Seeds => [.. PlantingStory.Seeds];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Switch_PlantedDifference_RepairsItOrStops(int seed)
    {
        var planting = new Planting(seed);
        Output reported = story[$"reported {seed}"];

        Assert.True(reported.Lines.Any(planting.IsNamedIn), $"{planting.Kind}, {planting.Step}: {reported.Text}");
        story.AssertLines($"actual {seed}", story[$"expected {seed}"].Lines);
        if (planting.Step != "forward large")
            story.AssertLines($"failure {seed}");
        if (planting is { Step: "back large", Kind: <= PlantedDifference.ExtraRow })
            Assert.Contains("all data, after", reported.Text);
    }

    [Fact]
    public void Switch_TableWithoutPlanting_IsNotReported() => story.AssertLines("false alarms of switches");

    [Fact]
    public void Final_WithoutPlanting_ComparesAllRows() => story.AssertLines("incomplete comparisons");

    [Fact]
    public void Compare_UnderWrites_RaisesNoFalseAlarm() => story.AssertLines("false alarms of comparisons");

    [Fact]
    public void Compare_DifferenceInBusyTable_EndsTheQuickRollback() =>
        story.AssertContains("busy", "Ready = False", "public.ledger of database postgres", "NeedsRebuild = True");

    [Fact]
    public void Switches_UnderWrites_KeepEveryAcknowledgedOne() => story.AssertLines("writes", "t|t");
}

public sealed class PlantingStory : PostgresqlStory
{
    public static readonly int[] Seeds = SeedRange.Of(20);

    private readonly PostgresqlLoad _load = new("SELECT write((random() * 100000)::int)");
    private readonly List<string> _falseAlarms = [];
    private readonly List<string> _incomplete = [];
    private Planting[] _batch = [];

    protected override async Task PlayAsync()
    {
        Application.Settings["POSTGRES_PAUSE_COPY_MB"] = "1";
        await StartAsync();
        await Active.SqlAsync(Psql.Include("busy.sql"));
        foreach (IGrouping<int, int> batch in Seeds.GroupBy(seed => (seed - 1) / 40))
        {
            _batch = [.. batch.Select(seed => new Planting(seed))];
            await PlayBatchAsync(batch.Key % 2 == 0 ? ["physical", "logical"] : ["logical", "physical"]);
        }
        Record("false alarms of switches", _falseAlarms);
        Record("incomplete comparisons", _incomplete);

        await CompareWhileFollowingAsync();
        await _load.StopAsync();
        await RecordSqlAsync(
            "writes",
            $"SELECT count(*) = (TABLE hot), count(*) - {_load.Acknowledged} BETWEEN 0 AND {_load.Unknown} FROM ledger"
        );
    }

    private async Task PlayBatchAsync(string[] methods)
    {
        await Active.SqlAsync(string.Concat(_batch.Select(each => each.Setup)));
        await RecordRowsAsync("expected", _batch);
        await _load.StartAsync(Active);

        Application.Settings["POSTGRES_COPY_METHOD"] = "logical";
        await StepAsync("forward large", "2.0");
        if (Application.ActiveVersion == "2.0")
            await StepAsync("none", "1.0");
        Application.Settings["POSTGRES_COPY_METHOD"] = methods[0];
        await StepAsync("forward small", "2.0");
        await Application.FollowUntilAsync();
        await StepAsync("back small", "1.0");
        Application.Settings["POSTGRES_COPY_METHOD"] = methods[1];
        Verification final = (await StepAsync("none", "2.0"))["final"].Verification!;
        if (final.Coverage < 1 || final.Items < _batch.Sum(each => each.Rows))
            _incomplete.Add($"{final}");
        await Application.FollowUntilAsync();
        await StepAsync("back large", "1.0");

        await _load.StopAsync();
        await Active.SqlAsync($"DELETE FROM seeds; DROP TABLE {string.Join(", ", _batch.Select(each => each.Table))}");
    }

    private async Task<Cutover> StepAsync(string step, string version)
    {
        Planting[] planted = [.. _batch.Where(each => each.Step == step)];
        Cutover cutover = Application.BeginCutover(version);
        string failure = "";
        await PlantAsync(cutover.Target, [.. planted.Where(each => !each.IsLate)]);
        try
        {
            await cutover.SwitchAsync(() => PlantAsync(cutover.Target, [.. planted.Where(each => each.IsLate)]));
        }
        catch (CommandException error) when (planted.Length > 0)
        {
            failure = error.Message;
        }
        await _load.StartAsync(Active);

        string[] reported = [.. cutover.Verifications.SelectMany(each => each.Repaired.Concat(each.Differences))];
        _falseAlarms.AddRange(reported.Where(line => !planted.Any(each => each.IsNamedIn(line))));
        await RecordRowsAsync("actual", planted);
        foreach (Planting each in planted)
        {
            Record($"reported {each.Seed}", reported);
            Record($"failure {each.Seed}", failure);
        }
        return cutover;
    }

    private static async Task PlantAsync(Guest target, Planting[] plantings)
    {
        if (plantings.Length == 0)
            return;
        // A logical copy has another name so far.
        string[] copies = await target.SqlAsync(
            "SELECT datname FROM pg_database d JOIN pg_subscription ON subdbid = d.oid ORDER BY d.oid DESC"
        );
        await target.UnfencedSqlAsync(string.Concat(plantings.Select(each => each.Script)), copies[0]);
    }

    private async Task RecordRowsAsync(string name, Planting[] plantings)
    {
        string[] rows = await Active.SqlAsync($"SET enable_seqscan = off; {string.Concat(plantings.Select(each => each.Query))}");
        foreach ((Planting planting, string row) in plantings.Zip(rows))
            Record($"{name} {planting.Seed}", row);
    }

    private async Task CompareWhileFollowingAsync()
    {
        await _load.StartAsync(Active);
        await StepAsync("none", "2.0");
        await Application.FollowUntilAsync();
        List<string> alarms = [];
        for (int run = 0; run < SeedRange.Count(usual: 3); run++)
        {
            Output output = await CompareAsync();
            if (output.Verification is not { Coverage: 1, Differences: [], Repaired: [] })
                alarms.Add(output.Text);
        }
        Record("false alarms of comparisons", alarms);

        await Older.UnfencedSqlAsync("DELETE FROM ledger WHERE ctid = (SELECT min(ctid) FROM ledger)");
        Record("busy", $"{Readiness.Of(await CompareAsync())}");
    }

    // The hook compares nothing while the follower is catching up.
    private async Task<Output> CompareAsync()
    {
        Output output = new(1, "");
        await Wait.UntilSlowAsync(
            async () => (output = await Application.FollowAsync(comparesEverything: true)).Verification is not null,
            () => output.Text
        );
        return output;
    }
}
