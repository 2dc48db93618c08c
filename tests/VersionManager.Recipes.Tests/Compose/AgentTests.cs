using VersionManager.Compose.Plans;
using VersionManager.Recipes.Postgresql.Containers;

namespace VersionManager.Recipes.Tests.Compose;

public sealed class AgentTests
{
    [Theory]
    [InlineData("ServiceUser", "ProbeImage")]
    [InlineData("RootReads", "CheckActiveData FindData")]
    [InlineData("DataOwner", "CheckPlaces ReadActiveStart ReadInactiveStart")]
    [InlineData(
        "RootGrants",
        "CloseSource Configure DiscardTarget Exchange GrantAccess ReopenSource ReserveTargetPlace Retire Revert"
    )]
    public void Rights_OtherThanTheServers_BelongToTheseCommands(string rights, string commands) =>
        Assert.Equal(
            commands.Split(' '),
            Enum.GetValues<AgentCommand>()
                .Where(command => $"{command.Rights()}" == rights)
                .Select(command => $"{command}")
                .Order(StringComparer.Ordinal)
        );

    [Fact]
    public void Rights_OfAnUnlistedCommand_AreRefused() =>
        Assert.Throws<ArgumentOutOfRangeException>(() => ((AgentCommand)(-1)).Rights());

    [Fact]
    public void ReadFiles_HasTheRecipesScriptsAndFence()
    {
        string recipe = Path.GetFullPath("../../module/recipes/postgresql", Recorded.Project);
        string[] scripts = [.. Directory.GetFiles($"{recipe}/sql", "*.sql").Select(file => Path.GetRelativePath(recipe, file))];

        Assert.Equal(
            scripts.Append("inactive.conf").Order(StringComparer.Ordinal),
            new ComposeServer().ReadFiles().Select(file => file.Path).Order(StringComparer.Ordinal)
        );
    }
}
