using System.Net;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.ProxyService.Reporting;
using VersionManager.ProxyService.Tests.Fakes;

namespace VersionManager.ProxyService.Tests.Versions;

public sealed class PruneTests
{
    private const string PruneOne = "/v1/versions/web/1.0/prune";

    [Fact]
    public async Task Prune_OfAStoppedVersion_LeavesNoTrace()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunAsync(Web(1));
        await node.RunAsync(Web(2));
        Assert.Equal(ProblemCode.VersionInUse, (await node.RefusalAsync("POST", PruneOne)).Code);
        await StopAsync(node, obsolete: false);
        Assert.True(node.Version(Web(1).Key) is { IsRestartable: true, Reason: "kept for a rollback." });

        Assert.Equal(HttpStatusCode.NoContent, (await node.SendAsync("POST", PruneOne)).Status);
        Assert.Equal(HttpStatusCode.NoContent, (await node.SendAsync("POST", PruneOne)).Status);

        await using NodeHarness next = await node.KilledAndStartedAgainAsync();
        Assert.Null(next.Version(Web(1).Key));
        Assert.Null(next.Upgrades.Find(Web(1).Key));
    }

    [Fact]
    public async Task Prune_TheNextStop_ForgetsTheDrainResult()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunAsync(Web(1));
        await node.RunAsync(Web(2));
        await StopAsync(node, obsolete: false);
        DrainResults results = node.Get<DrainResults>();
        results.Record(Web(2).Key, 0, 0);
        Assert.NotNull(results.Of(Web(1).Key));

        await node.SendAsync("POST", PruneOne);
        results.Record(Web(2).Key, 0, 0);

        Assert.Null(results.Of(Web(1).Key));
    }

    [Fact]
    public async Task Prune_OfAVersionWithData_NeedsATombstoneAndLeavesTheData()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunAsync(Web(1, "/data"));
        await node.RunAsync(Web(2, "/data"));
        string data = Path.Combine(Directory.CreateDirectory(node.Data.StorageOf(Web(1).Key).Location(0)).FullName, "rows");
        await File.WriteAllTextAsync(data, "rows", NodeHarness.Cancellation);
        await StopAsync(node, obsolete: false);
        Assert.False(node.Version(Web(1).Key)!.IsRestartable);
        Assert.Equal(ProblemCode.VersionInUse, (await node.RefusalAsync("POST", PruneOne)).Code);

        await StopAsync(node, obsolete: true);
        Assert.Equal(HttpStatusCode.NoContent, (await node.SendAsync("POST", PruneOne)).Status);

        Assert.True(File.Exists(data));
        Assert.Empty(node.Guests.StateRemoved);
    }

    [Fact]
    public async Task Prune_OfTheOnlyVersion_IsRefused()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunAsync(Web(1));
        await StopAsync(node, obsolete: false);

        Assert.Equal(ProblemCode.VersionInUse, (await node.RefusalAsync("POST", PruneOne)).Code);
    }

    private static TestRelease Web(int major, params string[] state) =>
        TestRelease.Of("web", $"{major}.0", manifest => manifest with { Strategy = ReleaseStrategy.Single, State = state });

    private static async Task StopAsync(NodeHarness node, bool obsolete)
    {
        await node.StopRunner.StopAsync(Web(1).Key, new StopVersionRequest(0, obsolete, RemoveState: false, Force: true));
        await node.UntilAsync(() => node.Version(Web(1).Key)!.State != AppVersionState.Stopping);
    }
}
