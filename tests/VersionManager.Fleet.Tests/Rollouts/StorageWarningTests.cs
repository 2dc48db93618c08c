using VersionManager.Fleet.Publishing;

namespace VersionManager.Fleet.Tests.Rollouts;

public sealed class StorageWarningTests(CannedFleet fleet) : IClassFixture<CannedFleet>
{
    [Theory]
    [InlineData(1, "n1")]
    [InlineData(2, "n1, n2")]
    public async Task Write_SomeNodesRespond_WarnsOnce(int responding, string names)
    {
        const string health = """[{"application":"web","version":"1.0","warning":"It writes to /tmp."},{"version":"2.0"}]""";
        fleet.Reset();
        for (int index = 0; index < responding; index++)
            fleet[index].On("GET /v1/app-health", health);

        await StorageWarning.WriteAsync(fleet.Work, fleet.Nodes, "web");

        Assert.Equal($"{names}: web 1.0: It writes to /tmp.", Assert.Single(fleet.Output.Warnings));
        Assert.Empty(fleet.Output.Errors);
    }
}
