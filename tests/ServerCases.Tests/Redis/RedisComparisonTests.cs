using static VersionManager.ServerCases.Redis.RedisBuild;
using static VersionManager.ServerCases.Redis.RedisReleases;

namespace VersionManager.ServerCases.Redis;

/// <summary>What the verifier reports about unusual data and servers.</summary>
public sealed class RedisComparisonTests
{
    [Fact]
    public async Task Final_ChangesThatTrackingDoesNotReport_AreRepaired()
    {
        await using RedisPair pair = await RedisPair.StartAsync(Debian, Latest);
        await pair.Source.AddSampleDataAsync();
        await pair.RunAsync("precopy");
        await pair.Target.PlantAsync(
            "FUNCTION FLUSH",
            "XACK sample:stream workers 4-1",
            "XGROUP DESTROY sample:empty-stream workers"
        );

        Assert.Equal(3, (await pair.PauseAsync()).Repaired.Length);

        await pair.AssertCopiedAsync();
    }

    [Theory]
    [InlineData("SWAPDB 0 1")]
    [InlineData("FLUSHALL")]
    public async Task Final_WholeDatabaseChangedInTarget_ComparesAllKeysAgain(string command)
    {
        await using RedisPair pair = await PrecopyAsync("SET a 1 EX 9000");
        await pair.Target.PlantAsync(command);

        Assert.Contains("db0 \"a\": missing", (await pair.PauseAsync()).Repaired);

        await pair.AssertCopiedAsync();
    }

    [Fact]
    public async Task Final_OneKeyChanged_ReadsOnlyThat()
    {
        await using RedisPair pair = await PrecopyAsync(RedisCli.Repeat(5000, "'SET', i, i"));
        await pair.Source.SendAsync("SET 7 changed");
        long before = await pair.Source.CounterAsync("keyspace_hits");

        Assert.Equal(5000, (await pair.PauseAsync()).Items);

        Assert.InRange(await pair.Source.CounterAsync("keyspace_hits") - before, 1, 10);
    }

    [Fact]
    public async Task Final_BusyKeyTooLargeForThePause_IsNamed()
    {
        await using RedisPair pair = await PrecopyAsync(RedisCli.Repeat(150_000, "'RPUSH', 'queue', i"), "SET other 1");
        await pair.Source.SendAsync("RPUSH queue last");
        pair.Cutover.Variables["VM_MAX_PAUSE_MS"] = "5000";

        Verification result = await pair.PauseAsync();

        Assert.StartsWith("db0 \"queue\": busy", Assert.Single(result.NotCompared), StringComparison.Ordinal);
        Assert.InRange(result.Coverage, 0, 0.49);
    }

    [Fact]
    public async Task Precopy_BusyKeyTooLargeToRepair_StopsBeforeThePause()
    {
        await using RedisPair pair = await PrecopyAsync(RedisCli.Repeat(60_000, "'HSET', 'h', i, i"));
        await pair.Target.PlantAsync("HSET h 31234 x");
        await using RunningCommand writer = await pair.Source.StartWriterAsync("HINCRBY", "h", "n", "1");

        Assert.Contains("db0 \"h\": element \"31234\"", await pair.FailAsync("precopy"));
    }

    [Fact]
    public async Task Final_KeyTooLargeToRepair_StopsUntilTheNextAttemptCopiesIt()
    {
        await using RedisPair pair = await PrecopyAsync("SETRANGE huge 12000000 x");
        await pair.Target.PlantAsync("SETRANGE huge 8000000 y");

        Assert.Matches("differs from.*db0 \"huge\": other value", await pair.FailAsync("deactivate", "final"));

        Assert.Equal(["db0 \"huge\": other value"], pair.Cutover["final"].Verification!.Differences);
        await pair.Cutover.AbortAsync();
        Assert.Empty((await pair.Application.SwitchAsync("2.0"))["final"].Verification!.Repaired);
        Assert.Equal(["4"], await pair.Target.SendAsync("BITCOUNT huge"));
    }

    [Fact]
    public async Task Final_ReadCommandHidden_ListsTheKeys()
    {
        await using RedisPair pair = await RedisPair.StartAsync(Debian, Latest, config: ["rename-command ZSCAN \"\""]);
        await pair.Source.SendAsync("ZADD z 1 a", "SET a 1");
        await pair.RunAsync("precopy");

        Verification result = await pair.PauseAsync();

        Assert.Matches("^1 keys, such as db0 \"z\": .* refuses ZSCAN$", Assert.Single(result.NotCompared));
        Assert.Equal(0.5, result.Coverage);
    }

    [Fact]
    public async Task Final_FullCache_DoesNotMistakeEvictionsForDifferences()
    {
        await using RedisPair pair = await RedisPair.StartAsync(
            Debian,
            Latest,
            config: ["maxmemory 8mb", "maxmemory-policy allkeys-random"]
        );
        await pair.Source.RunAsync([
            "redis-benchmark",
            "-a",
            Password,
            .. "-q -t set -d 1000 -r 1000000 -n 12000 -P 50".Split(' '),
        ]);
        await pair.RunAsync("precopy");

        Assert.Empty((await pair.PauseAsync()).Repaired);

        Assert.NotEqual(0, await pair.Source.CounterAsync("evicted_keys"));
    }

    [Fact]
    public async Task Precopy_WithRateLimit_KeepsToItAndShowsProgress()
    {
        await using RedisPair pair = await RedisPair.StartAsync(Debian, Latest);
        await pair.Source.SendAsync("SETRANGE a 3200000 x");
        pair.Cutover.Variables["REDIS_VERIFY_RATE_MB"] = "1";
        long started = TimeProvider.System.GetTimestamp();

        Output output = await pair.RunAsync("precopy");

        Assert.True(TimeProvider.System.GetElapsedTime(started) > TimeSpan.FromSeconds(3));
        Assert.Contains("comparing the keys: ", output.Text);
    }

    [Fact]
    public async Task Switch_VerifyOff_ComparesKeyCountsAndSaysSo()
    {
        await using RedisPair pair = await RedisPair.StartAsync(Debian, Latest);
        await pair.Source.SendAsync("SET a 1");
        pair.Cutover.Variables["REDIS_VERIFY"] = "off";
        await pair.RunAsync("check", "precopy");
        await pair.Target.PlantAsync("DEL a");

        Assert.Contains("key counts differ", await pair.FailAsync("deactivate", "final"));

        Assert.Contains("warning: Only the key counts", pair.Cutover["check"].Text);
    }

    [Theory]
    [InlineData(Redis8, Valkey)]
    [InlineData(Valkey, Redis8)]
    [InlineData(Redis8, Redis8)]
    [InlineData(Valkey, Valkey)]
    public async Task Final_WhileFieldsExpire_RepairsOnlyALostFieldTtl(RedisBuild from, RedisBuild to)
    {
        await using RedisPair pair = await RedisPair.StartAsync(from, to);
        await pair.Source.SendAsync(
            "HSETEX h EX 9000 FIELDS 2 a 1 b 2",
            "SET s 1",
            RedisCli.Repeat(2000, "'HSETEX', 'large', 'PX', 5 * i, 'FIELDS', 1, i, i"),
            RedisCli.Repeat(2000, "'HSETEX', 'small' .. i, 'PX', 5 * i, 'FIELDS', 1, i, i")
        );
        await pair.RunAsync("precopy");
        await pair.Target.PlantAsync("HPERSIST h FIELDS 1 b");

        Assert.Equal(["db0 \"h\": element \"b\""], (await pair.PauseAsync()).Repaired);

        const string Read = "HPEXPIRETIME h FIELDS 2 a b";
        Assert.Equal(await pair.Source.SendAsync(Read), await pair.Target.SendAsync(Read));
    }

    [Fact]
    public async Task Final_KeyOfUnreadableTypeIsMissing_Stops()
    {
        await using RedisPair pair = await RedisPair.StartAsync(Redis8, Redis8);
        await pair.Source.SendAsync("VADD near VALUES 2 1 2 a");
        Assert.Matches("\"near\".*vectorset", Assert.Single((await pair.RunAsync("precopy")).Verification!.NotCompared));
        await pair.Target.PlantAsync("DEL near");

        Assert.Matches("\"near\": missing.*cannot be copied singly", await pair.FailAsync("deactivate", "final"));
    }

    [Fact]
    public async Task Comparison_OfKeys_DoesNotCountAsTheirUse()
    {
        string[] config = ["maxmemory-policy allkeys-lfu", "lfu-log-factor 0", "lfu-decay-time 0"];
        await using RedisPair pair = await RedisPair.StartAsync(Valkey, Valkey, config: config);
        await pair.Source.SendAsync("SET a 1");
        string[] before = await pair.Source.SendAsync("OBJECT FREQ a");
        await pair.RunAsync("precopy");

        Assert.Equal(1, (await pair.PauseAsync()).Items);

        Assert.Equal(before, await pair.Source.SendAsync("OBJECT FREQ a"));
        Assert.Equal(before, await pair.Target.SendAsync("OBJECT FREQ a"));
    }

    [Fact]
    public async Task CompareOnRequest_LogicalCopy_SaysWhyItCannot()
    {
        await using RedisPair pair = await RedisPair.StartAsync(Debian, Latest);
        pair.Cutover.Variables["REDIS_COPY"] = "logical";
        await pair.RunAsync("precopy");
        pair.Cutover.Variables["VM_COMPARE"] = "1";

        Assert.Matches("does not follow its source.*logical copy", await pair.FailAsync("waiting"));
    }

    private static Task<RedisPair> PrecopyAsync(params string[] commands) =>
        new RedisPair(ReleaseOf(Debian), ReleaseOf(Latest)).StartServersAsync(async pair =>
        {
            await pair.Source.SendAsync(commands);
            await pair.RunAsync("precopy");
        });
}
