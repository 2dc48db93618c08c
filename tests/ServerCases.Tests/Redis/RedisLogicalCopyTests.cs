using static VersionManager.ServerCases.Redis.RedisBuild;
using static VersionManager.ServerCases.Redis.RedisReleases;

namespace VersionManager.ServerCases.Redis;

/// <summary>The logical copy from Valkey back to Debian's Redis, with writes between the pre-copy and the pause.</summary>
public sealed class RedisLogicalCopyTests
{
    [Fact]
    public async Task Final_TtlExtendedBeforeItRanOut_KeepsTheKey()
    {
        await using RedisPair pair = await PrecopyAsync();
        await pair.Source.SendAsync(
            "MULTI",
            "SET lock 1 PX 20",
            "PEXPIRE lock 900000 GT",
            "SET kept 1 PX 20",
            "INCR kept",
            "PERSIST kept",
            "SET gone 1 PX 20",
            "INCR gone",
            "EXEC"
        );
        await pair.Source.WaitForResponseAsync("EXISTS gone", "0");

        Assert.Empty((await pair.PauseAsync()).Repaired);

        await pair.AssertCopiedAsync();
        Assert.Equal(["1", "2"], await pair.Target.SendAsync("MGET lock kept"));
        await pair.AssertIncrementalAsync();
    }

    [Fact]
    public async Task Final_KeysMovedOrWithBinaryNames_KeepTheirExpiryTimes()
    {
        await using RedisPair pair = await PrecopyAsync();
        await pair.Source.SendAsync(
            "RENAME early renamed",
            "COPY renamed copied DB 2",
            "MOVE renamed 4",
            """SET "a\x00b\n" 1 EX 25""",
            """SET "a\x00c\n" 1 EX 25""",
            """SET "" 1 EX 25"""
        );

        Assert.Empty((await pair.PauseAsync()).Repaired);

        await pair.AssertCopiedAsync();
        await pair.AssertIncrementalAsync();
    }

    [Fact]
    public async Task Final_WhileSourceRewrites_ReadsEveryIncrementalFile()
    {
        await using RedisPair pair = await PrecopyAsync();
        await pair.Source.SendAsync("RPUSH list a", "CONFIG SET rdb-key-save-delay 100000000", "BGREWRITEAOF", "RPUSH list b");

        Assert.Empty((await pair.PauseAsync()).Repaired);

        Assert.Equal(["a", "b"], await pair.Target.SendAsync("LRANGE list 0 -1"));
        Assert.Equal(1, await pair.Source.CounterAsync("aof_rewrite_in_progress"));
    }

    [Fact]
    public async Task Switch_ValuesLargeOrEndingWithABuffer_AreCopied()
    {
        await using RedisPair pair = await PrecopyAsync();
        int[] sizes = [.. Enumerable.Range(65533, 5), 20 << 20];
        await pair.Source.SendAsync([
            .. sizes.SelectMany(size => (string[])[$"SETRANGE a{size} {size} x", $"APPEND b{size} \"\\n\\n\""]),
        ]);

        await pair.Cutover.SwitchAsync();

        await pair.AssertCopiedAsync();
    }

    [Theory]
    [InlineData("SWAPDB 0 1")]
    [InlineData("BGREWRITEAOF")]
    [InlineData("SET plain 2 IFEQ 1")]
    [InlineData("HGETDEL hash FIELDS 1 a")]
    public async Task Final_AfterCommandThatIsHardToReplay_StaysExact(string command)
    {
        await using RedisPair pair = await PrecopyAsync();
        await pair.Source.SendAsync("HSET hash a 1 b 2", command, "INCR plain");

        await pair.PauseAsync();

        await pair.AssertCopiedAsync();
    }

    [Fact]
    public async Task Abort_ThenCrashOfSource_KeepsAllItsData()
    {
        await using RedisPair pair = await PrecopyAsync();
        await pair.Source.AddSampleDataAsync();
        string[] expected = await pair.Source.DigestAsync("sample:");
        await pair.RunAsync("precopy");

        await pair.Cutover.AbortAsync();
        await pair.Source.WaitForInfoAsync("aof_rewrite_in_progress", "0");
        await pair.CrashAsync(pair.Source);

        Assert.Equal(expected, await pair.Source.DigestAsync("sample:"));
    }

    [Fact]
    public async Task Switch_AfterFailedRewriteOfTarget_IsNotBlocked()
    {
        await using RedisPair pair = await PrecopyAsync();
        string obstacle = $"{pair.Target.Node.StateFolder("1.0")}/appendonlydir/appendonly.aof.2.base.rdb";
        Directory.CreateDirectory(obstacle);
        await pair.Target.SendAsync("BGREWRITEAOF");
        await pair.Target.WaitForInfoAsync("aof_last_bgrewrite_status", "err");
        Assert.Contains("could not be rewritten", await pair.FailAsync("precopy"));
        Directory.Delete(obstacle);

        await pair.Cutover.SwitchAsync();

        await pair.AssertCopiedAsync();
    }

    [Theory]
    [InlineData("check")]
    [InlineData("final")]
    public async Task Phase_HashFieldTtls_AreRefused(string phase)
    {
        await using RedisPair pair = await PrecopyAsync();
        await pair.Source.SendAsync("HSETEX hash EX 900 FIELDS 1 a 1");

        Assert.Matches("Database 0 has hash-field TTLs.*\"hash\"", await pair.FailAsync(phase));
    }

    [Theory]
    [InlineData("check")]
    [InlineData("precopy")]
    public async Task Phase_AclRuleThatTargetLacks_IsRefused(string phase)
    {
        await using RedisPair pair = await PrecopyAsync();
        await pair.Source.SendAsync("ACL SETUSER modern +hexpire");

        Assert.Matches("ACL user 'modern'.*hexpire", await pair.FailAsync(phase));
    }

    // The copy postpones expiry times that are less than 30 s away.
    private static Task<RedisPair> PrecopyAsync() =>
        new RedisPair(ReleaseOf(Valkey), ReleaseOf(Debian), isForward: false).StartServersAsync(async pair =>
        {
            await pair.Source.SendAsync("SET early 1 EX 25", "SET plain 1");
            await pair.RunAsync("precopy");
        });
}
