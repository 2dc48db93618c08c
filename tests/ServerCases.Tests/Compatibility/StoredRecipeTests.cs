namespace VersionManager.ServerCases.Compatibility;

/// <summary>The newest release's recipes, with their own program, as source and as rollback target of the current ones.</summary>
public sealed class StoredRecipeTests(ReleasedProgram program) : IClassFixture<ReleasedProgram>
{
    [Theory]
    [InlineData("etcd")]
    [InlineData("mysql")]
    [InlineData("postgresql")]
    [InlineData("redis")]
    public async Task Release_SwitchedAndRolledBack_KeepsItsData(string recipe)
    {
        Assert.SkipWhen(program.Folder is null, $"The git history of this checkout lacks {program.Commit}.");
        await using var server = new StoredServer(program.Commit, recipe);

        await server.StartReleasedRecipeAsync(program.Folder);

        await server.AssertServedAsync("started");
        await server.AssertSwitchesAndRollsBackAsync();
    }
}
