using static VersionManager.ServerCases.Redis.RedisBuild;
using static VersionManager.ServerCases.Redis.RedisReleases;

namespace VersionManager.ServerCases.Redis;

/// <summary>A shadow's source keeps its clients. Debian's server replicates to it, and Valkey needs a logical copy.</summary>
public sealed class RedisShadowTests
{
    private static readonly string[] Churn =
    [
        "EVAL",
        "local k = 'k' .. redis.call('INCR', 'n') % 101; if redis.call('DEL', k) == 0 then redis.call('SET', k, 1) end",
        "0",
    ];

    [Theory]
    [InlineData(Debian, Latest)]
    [InlineData(Valkey, Debian)]
    public async Task Copy_WhileKeysComeAndGo_IsWritableAndLeavesTheSourceAlone(RedisBuild from, RedisBuild to)
    {
        await using RedisPair pair = await StartAsync(from, to);
        await pair.Source.AddSampleDataAsync();
        string[] settings = await pair.Source.SettingsAsync();
        await using RunningCommand writer = await pair.Source.StartWriterAsync(Churn);

        await pair.RunAsync("check", "precopy", "final");
        await pair.Application.SetRoleAsync(pair.Target, isActive: true);
        pair.Cutover.Variables["VM_SHADOW_READY"] = "1";
        await pair.RunAsync("cleanup");

        Assert.False(writer.HasExited);
        Assert.Equal(["1", "OK"], await pair.Target.SendAsync("EXISTS n", "SET shadow 1"));
        Assert.Equal("master", await pair.Target.InfoAsync("role"));
        Assert.Equal(await pair.Source.DigestAsync("sample:"), await pair.Target.DigestAsync("sample:"));
        Assert.Equal(["0"], await pair.Source.SendAsync("EXISTS shadow"));
        Assert.Equal(settings, await pair.Source.SettingsAsync());
    }

    [Theory]
    [InlineData(Debian, Latest)]
    [InlineData(Valkey, Debian)]
    public async Task Precopy_OneKeyLostWhileKeysComeAndGo_FindsIt(RedisBuild from, RedisBuild to)
    {
        await using RedisPair pair = await StartAsync(from, to);
        await pair.Source.AddSampleDataAsync();
        await pair.Source.SendAsync("SETRANGE ballast 2000000 x", "SELECT 15", """SET "lost \x00\n" 1 EX 9000""");
        await using RunningCommand writer = await pair.Source.StartWriterAsync(Churn);
        // Deletes the key in the target as soon as it arrives. The rate limit keeps the verifier in database 0 meanwhile.
        pair.Cutover.Variables["REDIS_VERIFY_RATE_MB"] = "1";
        await using RunningCommand deleter = pair.Target.StartRepeating(
            "-i",
            "0.02",
            "-n",
            "15",
            "EVAL",
            @"return redis.call('DEL', 'lost \0\n')",
            "0"
        );

        Assert.Matches("""differs from.*db15 "lost \\x00\\n": missing""", await pair.FailAsync("precopy"));
    }

    [Theory]
    [InlineData(Debian, Latest)]
    [InlineData(Valkey, Debian)]
    public async Task Final_KeyLostAfterThePrecopy_FindsIt(RedisBuild from, RedisBuild to)
    {
        await using RedisPair pair = await StartAsync(from, to);
        await pair.Source.AddSampleDataAsync();
        await pair.RunAsync("precopy");
        await pair.Target.SendAsync("DEL sample:empty");

        Assert.Matches("differs from.*db0 \"sample:empty\": missing", await pair.FailAsync("final"));
    }

    [Theory]
    [InlineData("appendonly no")]
    [InlineData("proc-title-template \"a b\"")]
    public async Task Cleanup_AfterTheShadowsStateIsGone_RestoresTheSource(string config)
    {
        await using RedisPair pair = await StartAsync(Valkey, Debian, config);
        await pair.Source.SendAsync("SET a 1");
        string[] before = await pair.Source.SettingsAsync();
        await pair.RunAsync("precopy", "precopy");
        await pair.Target.StartEmptyAsync();
        await pair.Target.RunAsync(["find", StateFolder, "-mindepth", "1", "-delete"]);

        await pair.RunAsync("cleanup", "cleanup");

        Assert.Equal(before, await pair.Source.SettingsAsync());
    }

    [Fact]
    public async Task Copy_ClientsUseCommandThatCannotBeReplayed_Passes()
    {
        await using RedisPair pair = await StartAsync(Valkey, Debian);
        await pair.Source.SendAsync("SET a 1");
        await using RunningCommand writer = await pair.Source.StartWriterAsync("SWAPDB", "1", "2");

        await pair.RunAsync("precopy", "final");

        Assert.Equal(["1"], await pair.Target.SendAsync("GET a"));
    }

    private static async Task<RedisPair> StartAsync(RedisBuild from, RedisBuild to, string config = "appendfsync everysec")
    {
        Release shadow = ReleaseOf(to, "appendfsync everysec", "replica-read-only no") with { IsShadow = true };
        RedisPair pair = await RedisPair.StartAsync(ReleaseOf(from, config, "repl-diskless-sync-delay 0"), shadow);
        pair.Cutover.Variables["VM_OUTCOME"] = "aborted";
        return pair;
    }
}
