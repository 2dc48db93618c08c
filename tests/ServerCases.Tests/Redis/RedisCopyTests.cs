using static VersionManager.ServerCases.Redis.RedisBuild;

namespace VersionManager.ServerCases.Redis;

/// <summary>Both copy methods take all data between each kind of server, also when they are interrupted.</summary>
public sealed class RedisCopyTests
{
    /// <summary>Replication and the logical copy, each forward and back.</summary>
    public static TheoryData<RedisBuild, RedisBuild, bool> Methods { get; } =
        new()
        {
            { Debian, Latest, true },
            { Debian, Debian, false },
            { Redis8, Valkey, true },
            { Valkey, Debian, false },
        };

    public static TheoryData<RedisBuild, RedisBuild, bool> OtherPairs { get; } =
        new()
        {
            { Valkey, Debian, true },
            { Debian, Redis8, true },
            { Redis8, Redis8, true },
            { Redis8, Debian, false },
        };

    [Theory]
    [MemberData(nameof(Methods))]
    public async Task Copy_UnderWrites_ReplacesStaleDataWithEveryType(RedisBuild from, RedisBuild to, bool isForward)
    {
        await using RedisPair pair = await RedisPair.StartAsync(from, to, isForward);
        await pair.Source.AddSampleDataAsync();
        await pair.Source.SendAsync("RPUSH list a", "SET deleted 1");
        await pair.AddStaleDataAsync(
            "RPUSH list old",
            "SELECT 7",
            "SET old 1",
            "ACL SETUSER revoked on",
            "ACL SAVE",
            """FUNCTION LOAD "#!lua name=old\nredis.register_function('old', function() end)" """
        );

        await using (await pair.Source.StartWriterAsync("INCR", "counter"))
            Assert.Matches("\"lagBytes\":\\d+", (await pair.RunAsync("check", "precopy")).LastLine);
        await pair.Source.SendAsync(
            "DEL deleted",
            "SPOP sample:set:600 5",
            "ACL SETUSER late on >x +get (~b* +set)",
            "XREADGROUP GROUP workers late COUNT 2 STREAMS sample:stream >",
            "SELECT 3",
            "MULTI",
            "INCR a",
            "INCR b",
            "EXEC"
        );
        await pair.PauseAsync();

        await pair.AssertCopiedAsync();
        Assert.Equal(["1"], await pair.Target.SendAsync("EXISTS counter"));
    }

    [Theory]
    [MemberData(nameof(Methods))]
    public async Task Final_RepeatedAfterRestartOfTarget_CopiesEachWriteOnce(RedisBuild from, RedisBuild to, bool isForward)
    {
        await using RedisPair pair = await RedisPair.StartAsync(from, to, isForward);
        await pair.Source.SendAsync("RPUSH list a");
        await pair.RunAsync("precopy");
        await pair.CrashAsync(pair.Target);
        await pair.Source.SendAsync("RPUSH list b");

        await pair.RunAsync("deactivate", "final", "final");

        await pair.AssertCopiedAsync();
    }

    [Theory]
    [MemberData(nameof(Methods))]
    public async Task Cleanup_AfterAbort_RestoresBothConfigurations(RedisBuild from, RedisBuild to, bool isForward)
    {
        await using RedisPair pair = await RedisPair.StartAsync(from, to, isForward);
        await pair.Source.SendAsync("RPUSH list a");
        (string[] source, string[] target) = (await pair.Source.SettingsAsync(), await pair.Target.SettingsAsync());
        await pair.RunAsync("precopy", "precopy");
        pair.Cutover.Variables["VM_OUTCOME"] = "aborted";

        await pair.RunAsync("cleanup", "cleanup");

        Assert.Equal(source, await pair.Source.SettingsAsync());
        Assert.Equal(target, await pair.Target.SettingsAsync());
    }

    [Theory]
    [MemberData(nameof(Methods))]
    public async Task Switch_WithoutAppendOnlyFile_SavesInThePause(RedisBuild from, RedisBuild to, bool isForward)
    {
        await using RedisPair pair = await RedisPair.StartAsync(from, to, isForward, ["appendonly no"]);
        await pair.Source.SendAsync("RPUSH list a");

        await pair.Cutover.SwitchAsync(() => pair.Source.SendAsync("SET late 1"));

        Assert.Contains("includes a SAVE", pair.Cutover["check"].LastLine);
        await pair.AssertCopiedAsync();
        Assert.Equal(0, await pair.Source.CounterAsync("aof_enabled"));
    }
}
