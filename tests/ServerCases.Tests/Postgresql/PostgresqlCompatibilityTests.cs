using VersionManager.TestNetwork;

namespace VersionManager.ServerCases.Postgresql;

/// <summary>Releases with the recipe of 0.2.0 work as the source and as the target of a switch.</summary>
public sealed class PostgresqlCompatibilityTests(CompatibilityStory story) : IClassFixture<CompatibilityStory>
{
    [Fact]
    public void Check_EarlierSource_WarnsThatItStaysWritable() =>
        story.AssertContains("check", "warning: Version 1.0", "can still write", "VersionNotFenced");

    [Fact]
    public void Check_TrustedLoopbackRule_WarnsThatItOpensToTheHost() =>
        story.AssertContains("check", "In version 2.0, rules for loopback apply to every user of the host", "127.0.0.1", "trust");

    [Fact]
    public void Switch_FromAndToEarlierRecipe_KeepsTheRows() => story.AssertLines("current hooks", "2.0", "1.0", "2.0");

    [Fact]
    public void Switch_ByHooksOfEarlierRecipe_KeepsTheRows() =>
        story.AssertLines("earlier hooks", "2.0", "1.0", "2.0", "3.0", "2.0");
}

public sealed class CompatibilityStory : PostgresqlStory
{
    protected override async Task PlayAsync()
    {
        string folder = Directory.CreateTempSubdirectory("server-cases-").FullName;
        try
        {
            Tool.Run("tar", "-xf", Checkout.PathOf("tests/StoredFiles/5edadbf-recipes/postgresql.tar.xz"), "-C", folder);
            Application.Settings["ACCEPT_FINDINGS"] = "VersionNotFenced,LoopbackTrustsHost";
            await Application.StartWithQuickLoginAsync(
                WithRules(Earlier("1.0", Programs.Older)),
                WithRules(Psql.Release("2.0", Programs.NewerOrDebian).Opened())
            );
            await Active.SqlAsync("CREATE TABLE versions (name text)");
            Record("check", await Application.CheckAsync("2.0"));
            await SwitchAndWriteAsync("current hooks", "2.0", "1.0", "2.0");

            await Application.StartWithQuickLoginAsync(WithRules(Earlier("3.0", Programs.NewerOrDebian)));
            await SwitchAndWriteAsync("earlier hooks", "3.0", "2.0");
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }

        Release Earlier(string version, string programs) =>
            Release.FromManifest(version, $"{folder}/release/recipe", $"{folder}/release/release.json") with
            {
                Environment = Psql.Release(version, programs).Environment,
            };
    }

    private static Release WithRules(Release release) =>
        release.WithLines("pg_hba.conf", "host all all 127.0.0.1/32 trust", "host all all all scram-sha-256");

    private async Task SwitchAndWriteAsync(string name, params string[] versions)
    {
        foreach (string version in versions)
        {
            await Application.SwitchAsync(version);
            await Active.SqlAsync($"INSERT INTO versions VALUES ('{version}')");
        }
        await RecordSqlAsync(name, "TABLE versions");
    }
}
