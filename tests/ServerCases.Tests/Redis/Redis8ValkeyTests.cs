using static VersionManager.ServerCases.Redis.RedisBuild;
using static VersionManager.ServerCases.Redis.RedisReleases;

namespace VersionManager.ServerCases.Redis;

/// <summary>The logical copy between Redis 8 and Valkey, which have types and commands that Debian's server lacks.</summary>
public sealed class Redis8ValkeyTests
{
    [Theory]
    [InlineData(Redis8, Valkey)]
    [InlineData(Valkey, Redis8)]
    public async Task Final_ShortFieldTtls_AreKept(RedisBuild from, RedisBuild to)
    {
        await using RedisPair pair = await RedisPair.StartAsync(from, to);
        await pair.Source.SendAsync("HSET h a 1 b 2 c 3 d 4 e 5", "HEXPIRE h 25 FIELDS 1 a", "HEXPIRE h 9000 FIELDS 1 b");
        await pair.RunAsync("check", "precopy");
        await pair.Source.SendAsync(
            "MULTI",
            "HPEXPIRE h 200 FIELDS 2 c d",
            "HPERSIST h FIELDS 1 c",
            "HINCRBYFLOAT h a 0.5",
            "HSETEX h EX 25 FIELDS 1 f 6",
            "HGETEX h EX 25 FIELDS 1 e",
            "RENAME h g",
            "EXEC"
        );
        await pair.Source.WaitForResponseAsync("HEXISTS g d", "0");

        Assert.Empty((await pair.PauseAsync()).Repaired);

        await pair.CrashAsync(pair.Target);
        string[] read = ["HMGET g a b c d e f", "HPEXPIRETIME g FIELDS 6 a b c d e f"];
        Assert.Equal(await pair.Source.SendAsync(read), await pair.Target.SendAsync(read));
        Assert.Equal(["2", "3"], await pair.Target.SendAsync("HMGET g b c"));
        await pair.AssertIncrementalAsync();
    }

    [Fact]
    public async Task Final_CommandNamesExpiredField_DoesNotReviveIt()
    {
        await using RedisPair pair = await RedisPair.StartAsync(ReleaseOf(Redis8, "enable-debug-command yes"), ReleaseOf(Valkey));
        await pair.Source.SendAsync("DEBUG SET-ACTIVE-EXPIRE 0", "HSET h a 1 b 2 c 3", "HEXPIRE h 25 FIELDS 2 b c");
        await pair.RunAsync("precopy");
        await pair.Source.SendAsync(
            "HPEXPIRE h 5 FIELDS 1 a",
            "DEBUG SLEEP 0.02",
            "HPERSIST h FIELDS 2 a b",
            "HEXPIRE h 9000 FIELDS 1 c GT"
        );

        Assert.Empty((await pair.PauseAsync()).Repaired);

        string[] expected = ["-2", "-1", .. await pair.Source.SendAsync("HPEXPIRETIME h FIELDS 1 c")];
        Assert.Equal(expected, await pair.Target.SendAsync("HPEXPIRETIME h FIELDS 3 a b c"));
    }

    [Fact]
    public async Task Final_TrimmedStreamInTargetThatHidesFlushall_KeepsItsLag()
    {
        await using RedisPair pair = await RedisPair.StartAsync(
            ReleaseOf(Valkey),
            ReleaseOf(Redis8, "rename-command FLUSHALL \"\"")
        );
        await pair.AddStaleDataAsync("SELECT 3", "SET old 1");
        await pair.Source.SendAsync(
            RedisCli.Repeat(100, "'XADD', 's', i, 'a', 1"),
            "XGROUP CREATE s g 0",
            "XREADGROUP GROUP g c COUNT 95 NOACK STREAMS s >",
            "XTRIM s MAXLEN 10"
        );
        await pair.RunAsync("check", "precopy");
        await pair.Source.SendAsync("XADD s MAXLEN ~ 50 LIMIT 1000 101 limit 1");

        Assert.Empty((await pair.PauseAsync()).Repaired);

        await pair.AssertCopiedAsync();
        Assert.Equal(["entries-read", "95", "lag", "6"], (await pair.Target.SendAsync("XINFO GROUPS s"))[^4..]);
        await pair.AssertIncrementalAsync();
    }

    [Fact]
    public async Task Check_TargetWouldSkipTransactionsAtItsRestart_Refuses()
    {
        static Release Restricted(RedisBuild build) =>
            ReleaseOf(build, "user default on >a +ping").WithPassword("a").WithVariable("REDIS_USER", "admin");
        await using RedisPair pair = await RedisPair.StartAsync(Restricted(Redis8), Restricted(Valkey));

        Assert.Contains("would lose the writes of transactions", await pair.FailAsync("check"));
    }

    [Theory]
    [InlineData("check")]
    [InlineData("precopy")]
    public async Task Phase_KeyWouldCrashTheRewrite_NamesIt(string phase)
    {
        await using RedisPair pair = await RedisPair.StartAsync(Redis8, Valkey);
        await pair.Source.SendAsync("SELECT 2", """VADD "near\x1b" VALUES 2 1 2 a""");

        Assert.Contains("\"near\\x1b\" in database 2 has the type vectorset", await pair.FailAsync(phase));

        Assert.Equal("ok", await pair.Source.InfoAsync("aof_last_bgrewrite_status"));
    }
}
