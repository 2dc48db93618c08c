namespace VersionManager.ServerCases.Postgresql;

/// <summary>
/// After a switch and after a restart, forward and back, clients read what they read from a server that was never switched.
/// With VM_COPY_METHOD=physical, the upgrade uses pg_upgrade and the rollback reverse replication.
/// </summary>
public sealed class PostgresqlDifferentialTests(DifferentialStory story) : IClassFixture<DifferentialStory>
{
    public static TheoryData<int> Seeds => [.. DifferentialStory.Seeds];

    [Fact]
    public void Servers_VersionsChosen_AreThose()
    {
        Assert.Matches($@"^{Programs.OlderVersion}\b", story["versions"].Lines[0]);
        Assert.Matches($@"^{Programs.NewerVersion}\b", story["versions"].Lines[1]);
    }

    // These tables are small, so a repair would hide a fault that stops the switch of a large one.
    [Fact]
    public void Switch_AllSeeds_NeedsNoRepair() => story.AssertLines("repaired");

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Read_AtEveryMoment_EqualsTheControlServer(int seed)
    {
        foreach (string moment in (string[])["switch to 2.0", "restart of 2.0", "switch to 1.0", "restart of 1.0"])
        {
            string[] expected = story[$"control {moment} seed {seed}"].Lines;
            Assert.InRange(expected.Length, 31, int.MaxValue);
            Assert.Equal([moment, .. expected], [moment, .. story[$"actual {moment} seed {seed}"].Lines]);
        }
    }
}

public sealed class DifferentialStory : PostgresqlStory
{
    public static readonly int[] Seeds = SeedRange.Of(10);

    private readonly bool _isPhysical = Environment.GetEnvironmentVariable("VM_COPY_METHOD") == "physical";
    private readonly List<string> _repaired = [];
    private Guest _control = null!;

    protected override async Task PlayAsync()
    {
        Application.Settings["POSTGRES_COPY_METHOD"] = _isPhysical ? "physical" : "logical";
        Application.Settings["POSTGRES_REVERSE_REPLICATION"] = _isPhysical ? "yes" : "no";
        await using var control = new Application();
        await StartAsync();
        _control = await control.StartAsync(Psql.Release("1.0", Programs.Older));
        Record("versions", await OnBothVersionsAsync("SHOW server_version"));
        // Old builds from conda-forge lack it.
        bool hasIcu = await OnBothVersionsAsync("SELECT bool_or(collname = 'und-x-icu') FROM pg_collation") is ["t", "t"];

        foreach (int[] seeds in Seeds.GroupBy(seed => (seed - 1) / 100).Select(batch => batch.ToArray()))
        {
            await OnBothServersAsync(SeedScripts.Setup(seeds, hasIcu));
            await SwitchAndRestartAsync(seeds, "2.0", _isPhysical ? CopyMethod.Physical : CopyMethod.Logical, round: 0);
            if (_isPhysical)
                await Application.FollowUntilAsync();
            await SwitchAndRestartAsync(seeds, "1.0", _isPhysical ? CopyMethod.Followed : CopyMethod.Logical, round: 2);
        }
        Record("repaired", _repaired);
    }

    private async Task SwitchAndRestartAsync(int[] seeds, string version, CopyMethod method, int round)
    {
        await _control.SqlAsync(SeedScripts.Write(seeds, round));
        Cutover cutover = await SwitchAsync(version, method, SeedScripts.Write(seeds, round));
        _repaired.AddRange(cutover.Verifications.SelectMany(each => each.Repaired));
        await ReadAsync(seeds, $"switch to {version}");
        await OnBothServersAsync(SeedScripts.Write(seeds, round + 1));
        await Application.RestartAsync(version);
        await ReadAsync(seeds, $"restart of {version}");
    }

    private async Task ReadAsync(int[] seeds, string moment)
    {
        foreach ((string name, Guest server) in ((string, Guest)[])[("control", _control), ("actual", Active)])
        {
            string text = (await server.TrySqlAsync(SeedScripts.Read(seeds))).Require("psql").Text;
            foreach (string[] part in $"\n{text}".Split("\nseed ").Skip(1).Select(each => each.Split('\n', 2)))
                Record($"{name} {moment} seed {part[0]}", part[1]);
        }
    }

    private async Task<string[]> OnBothVersionsAsync(string query) =>
        [.. await Older.SqlAsync(query), .. await Newer.SqlAsync(query)];

    private async Task OnBothServersAsync(string script) =>
        await Task.WhenAll(_control.SqlAsync(script), Active.SqlAsync(script));
}
