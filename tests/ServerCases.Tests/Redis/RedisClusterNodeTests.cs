using static VersionManager.ServerCases.Redis.RedisBuild;
using static VersionManager.ServerCases.Redis.RedisReleases;

namespace VersionManager.ServerCases.Redis;

/// <summary>Restarts of a Cluster node, which has all slots.</summary>
public sealed class RedisClusterNodeTests : IAsyncDisposable
{
    private readonly Application _application = new();

    public ValueTask DisposeAsync() => _application.DisposeAsync();

    [Fact]
    public async Task Start_PowerCutHasEmptiedNodesFile_KeepsTheIdentity()
    {
        Guest guest = await StartAsync();
        string[] id = await guest.SendAsync("CLUSTER MYID");
        string state = guest.Node.StateFolder("1.0");
        await Wait.UntilAsync(() => File.Exists($"{state}/cluster-nodes-flushed"));
        await guest.KillAsync();
        File.WriteAllText($"{state}/nodes.conf", "");

        await guest.StartAsync();
        await guest.WaitUntilHealthyAsync();

        Assert.Equal(id, await guest.SendAsync("CLUSTER MYID"));
    }

    [Fact]
    public async Task Activate_AfterRestart_HoldsClientsUntilTheNodeServes()
    {
        Guest guest = await StartAsync();
        await guest.SendAsync("CLUSTER ADDSLOTSRANGE 0 16383", "CLUSTER SAVECONFIG");

        await _application.RestartAsync("1.0");

        Assert.Equal(["OK"], await guest.SendAsync("SET key value"));
    }

    private Task<Guest> StartAsync() =>
        _application.StartAsync(ReleaseOf(Redis8, "cluster-enabled yes") with { Ports = ["tcp/6379", "tcp/16379"] });
}
