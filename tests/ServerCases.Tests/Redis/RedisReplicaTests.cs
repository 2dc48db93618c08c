using static VersionManager.ServerCases.Redis.RedisBuild;
using static VersionManager.ServerCases.Redis.RedisReleases;

namespace VersionManager.ServerCases.Redis;

/// <summary>A primary on the first node, and its replica on the second.</summary>
public sealed class RedisReplicaTests : IAsyncDisposable
{
    private static readonly string[] Config = ["masterauth secret", "repl-diskless-sync-delay 0", "min-replicas-to-write 1"];

    private readonly Application _application = new(nodes: 2);

    public ValueTask DisposeAsync() => _application.DisposeAsync();

    [Fact]
    public async Task Switches_WithFailoverBetween_KeepTheRolesAndData()
    {
        await StartAsync(Redis74, Valkey);
        await _application.Active.AddSampleDataAsync();
        string[] expected = await _application.Active.DigestAsync();

        await _application.SwitchAsync("2.0");
        await AssertServingAsync(primary: _application["2.0"], replica: Second("2.0"));
        // The replica has users only from its own predecessor.
        await Second("2.0").SendAsync("ACL SETUSER reader on >sample ~sample:* +get", "REPLICAOF NO ONE");
        await _application["2.0"].SendAsync("REPLICAOF 10.99.0.2 6379");
        await _application["2.0"].WaitForInfoAsync("master_link_status", "up");
        await Second("2.0").WaitForInfoAsync("min_slaves_good_slaves", "1");
        await _application.SwitchAsync("1.0");

        await AssertServingAsync(primary: Second("1.0"), replica: _application["1.0"]);
        Assert.Equal(expected, await Second("1.0").DigestAsync("sample:"));
        Assert.Equal(expected, await _application["1.0"].DigestAsync("sample:"));
    }

    [Fact]
    public async Task Final_OnlyAReplicaOfTheTargetDiffers_Stops()
    {
        await StartAsync(Debian, Latest);
        await _application.Active.SendAsync("SET key right");
        Cutover cutover = _application.BeginCutover("2.0");
        await cutover.RunAsync("check", "precopy", "deactivate");
        await Second("2.0").PlantAsync("SET key wrong");
        // The replica waits for most of this limit.
        cutover.Variables["VM_MAX_PAUSE_MS"] = "2000";

        Output replica = (await cutover.TryRunAsync("final"))[1];

        Assert.NotEqual(0, replica.ExitCode);
        Assert.Contains("\"key\": other value", replica.LastLine);
    }

    [Fact]
    public async Task Switch_PrimaryListsItsReplicaTwice_CountsItOnce()
    {
        await StartAsync(Debian, Latest);
        // This stands for the connection that the replica had before a power cut.
        const string Twin =
            "redis-server --port 7000 --dir /tmp --replica-announce-port 6379 --masterauth secret --replicaof 10.99.0.1 6379";
        await using RunningCommand twin = Second("1.0").Start(Twin.Split(' '));
        await _application.Active.WaitForInfoAsync("connected_slaves", "2");

        await _application.SwitchAsync("2.0");

        await AssertServingAsync(primary: _application["2.0"], replica: Second("2.0"));
    }

    // A member that is excluded from a switch gets neither a copy nor its activation.
    [Fact]
    public async Task Start_NewVersionWithoutCopy_TakesItsPredecessorsRole()
    {
        await StartAsync(Debian, Latest);

        Assert.Equal(["slave", "10.99.0.1", "6379"], (await Second("2.0").SendAsync("ROLE"))[..3]);
    }

    [Fact]
    public async Task Start_ReplicaNotYetActivated_IsNotOfferedForPromotion()
    {
        await StartOlderAsync(Debian);
        Guest replica = Second("1.0");

        await replica.StartAsync();

        await replica.WaitForResponseAsync("CONFIG GET replica-priority", "0");
        await replica.WaitUntilHealthyAsync();
        await _application.SetRoleAsync(replica, isActive: true);
        Assert.Equal(["replica-priority", "100"], await replica.SendAsync("CONFIG GET replica-priority"));
    }

    private static async Task AssertServingAsync(Guest primary, Guest replica)
    {
        Assert.Equal("up", await replica.InfoAsync("master_link_status"));
        Assert.Equal(["OK"], await primary.SendAsync($"SET served {primary.Version}"));
        await replica.WaitForResponseAsync("GET served", primary.Version);
    }

    private Guest Second(string version) => _application.GuestsOf(version)[1];

    private async Task StartOlderAsync(RedisBuild build)
    {
        Guest primary = await _application.StartAsync(
            ReleaseOf(build, [.. Config, "replicaof 10.99.0.1 6379"]).WithPassword("secret")
        );
        await Second("1.0").WaitForInfoAsync("master_link_status", "up");
        await primary.WaitForInfoAsync("min_slaves_good_slaves", "1");
    }

    private async Task StartAsync(RedisBuild older, RedisBuild newer)
    {
        await StartOlderAsync(older);
        await _application.StartAsync(ReleaseOf(newer, Config).WithPassword("secret") with { Version = "2.0" });
    }
}
