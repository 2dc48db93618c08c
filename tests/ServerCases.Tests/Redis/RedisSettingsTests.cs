using static VersionManager.ServerCases.Redis.RedisBuild;
using static VersionManager.ServerCases.Redis.RedisReleases;

namespace VersionManager.ServerCases.Redis;

/// <summary>A version that is not active takes no writes, and changes made at run time survive switches.</summary>
public sealed class RedisSettingsTests
{
    [Fact]
    public async Task Start_LaterVersion_TakesNoWritesBeforeAnyHook()
    {
        await using var pair = new RedisPair(ReleaseOf(Debian), ReleaseOf(Latest));

        await pair.Target.StartAsync();
        await pair.Target.WaitUntilHealthyAsync();

        await pair.Target.AssertReadOnlyAsync();
    }

    [Fact]
    public async Task Switch_Committed_LeavesSourceReadOnlyThroughARestart()
    {
        await using RedisPair pair = await RedisPair.StartAsync(Debian, Latest);

        await pair.Cutover.SwitchAsync();

        await pair.Source.AssertReadOnlyAsync();
        await pair.Source.StopAsync();
        await pair.Source.StartAsync();
        await pair.Source.WaitUntilHealthyAsync();
        await pair.Source.AssertReadOnlyAsync();
    }

    [Fact]
    public async Task Check_SettingsAndUsersDiffer_ListsThem()
    {
        await using RedisPair pair = await StartChangedAsync();

        string warnings = (await pair.RunAsync("check")).Text;

        string[] expected = ["maxmemory changes", "maxmemory-policy stays", "timeout stays", "ACL user 'app'"];
        Assert.All(expected, text => Assert.Contains(text, warnings));
    }

    [Fact]
    public async Task Switch_SettingsAndUsersDiffer_CarriesWhatTheNewReleaseDoesNotAskFor()
    {
        await using RedisPair pair = await StartChangedAsync();

        await pair.Cutover.SwitchAsync();
        await pair.Application.RestartAsync("2.0");

        Assert.Equal($"maxmemory {64 << 20} maxmemory-policy allkeys-lru timeout 900 OK first", await ReadAsync(pair.Target));
        Assert.StartsWith("WRONGPASS", (await pair.Target.TrySendAsync("AUTH app old"))[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rollback_AfterLaterChanges_UndoesOnlyWhatTheNewReleaseAskedFor()
    {
        await using RedisPair pair = await StartChangedAsync();
        await pair.Cutover.SwitchAsync();
        await pair.Application.RestartAsync("1.0");
        await pair.Target.SendAsync("SET key second", "CONFIG SET timeout 800");

        await pair.Application.SwitchAsync("1.0");
        await pair.Application.RestartAsync("1.0");

        Assert.Equal($"maxmemory {256 << 20} maxmemory-policy allkeys-lru timeout 800 OK second", await ReadAsync(pair.Source));
        Assert.Equal(["OK"], await pair.Source.SendAsync("SET key third"));
        await pair.Target.AssertReadOnlyAsync();
    }

    [Fact]
    public async Task Switch_MaxmemoryRaisedAtRunTime_AllowsMoreDataThanTheRelease()
    {
        await using RedisPair pair = await RedisPair.StartAsync(Debian, Debian, config: ["maxmemory 4mb"]);
        await pair.Source.SendAsync("CONFIG SET maxmemory 64mb", "SETRANGE large 8000000 x");

        await pair.Cutover.SwitchAsync();
        await pair.Application.RestartAsync("2.0");

        Assert.Equal(["8000001", "OK"], await pair.Target.SendAsync("STRLEN large", "SET later 1"));
    }

    [Fact]
    public async Task Restart_CopiedAppendonlyNoTurnedOnAgain_LosesNoWrite()
    {
        await using RedisPair pair = await RedisPair.StartAsync(Debian, Debian);
        await pair.Source.SendAsync("CONFIG SET appendonly no", "SET early 1");
        await pair.Cutover.SwitchAsync();
        await pair.Target.SendAsync("CONFIG SET appendonly yes");
        await pair.Target.WaitForInfoAsync("aof_rewrite_scheduled", "0");
        await pair.Target.WaitForInfoAsync("aof_rewrite_in_progress", "0");
        await pair.Target.SendAsync("SET later 2");

        await pair.Application.RestartAsync("2.0");

        Assert.Equal(["1", "2"], await pair.Target.SendAsync("MGET early later"));
    }

    private static Task<RedisPair> StartChangedAsync()
    {
        string[] shared = ["user app on >old ~* +get", "maxmemory-policy noeviction"];
        Release older = ReleaseOf(Debian, [.. shared, "maxmemory 256mb", "timeout 900"]);
        return new RedisPair(older, ReleaseOf(Latest, [.. shared, "maxmemory 64mb"])).StartServersAsync(pair =>
            pair.Source.SendAsync("SET key first", "CONFIG SET maxmemory-policy allkeys-lru", "ACL SETUSER app resetpass >new")
        );
    }

    private static async Task<string> ReadAsync(Guest guest)
    {
        string[] commands =
        [
            "CONFIG GET maxmemory",
            "CONFIG GET maxmemory-policy",
            "CONFIG GET timeout",
            "AUTH app new",
            "GET key",
        ];
        return string.Join(' ', await guest.SendAsync(commands));
    }
}
