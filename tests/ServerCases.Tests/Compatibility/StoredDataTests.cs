namespace VersionManager.ServerCases.Compatibility;

/// <summary>The releases before the newest one, as far as they can be tested without building them.</summary>
public sealed class StoredDataTests
{
    [Theory]
    [InlineData("2638c51", "etcd")]
    [InlineData("2638c51", "mysql")]
    [InlineData("2638c51", "postgresql")]
    [InlineData("2638c51", "redis")]
    [InlineData("b53150a4", "etcd")]
    [InlineData("b53150a4", "mysql")]
    [InlineData("b53150a4", "postgresql")]
    [InlineData("b53150a4", "redis")]
    [InlineData("ccea9d24", "etcd")]
    [InlineData("ccea9d24", "mysql")]
    [InlineData("ccea9d24", "postgresql")]
    [InlineData("ccea9d24", "redis")]
    public async Task DataFolder_OpenedByTheCurrentRecipe_IsServed(string release, string recipe)
    {
        await using var server = new StoredServer(release, recipe);

        await server.StartCurrentRecipeAsync();

        await server.AssertServedAsync("started");
    }

    // The recipes of 0.2.0 are only scripts.
    [Theory]
    [InlineData("5edadbf", "postgresql")]
    [InlineData("5edadbf", "redis")]
    public async Task Release_SwitchedAndRolledBack_KeepsItsData(string release, string recipe)
    {
        await using var server = new StoredServer(release, recipe);

        await server.StartReleasedRecipeAsync();

        await server.AssertServedAsync("started");
        await server.AssertSwitchesAndRollsBackAsync();
    }

    [Fact]
    public async Task EtcdRelease_Switched_KeepsItsDataAndRefusesTheWayBack()
    {
        await using var server = new StoredServer("5edadbf", "etcd");

        await server.StartReleasedRecipeAsync();

        await server.AssertServedAsync("started");
        await server.AssertSwitchesAsync();
        await server.AssertRefusesRollbackAsync();
    }
}
