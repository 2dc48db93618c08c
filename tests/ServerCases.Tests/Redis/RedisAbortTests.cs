using static VersionManager.ServerCases.Redis.RedisBuild;
using static VersionManager.ServerCases.Redis.RedisReleases;

namespace VersionManager.ServerCases.Redis;

/// <summary>A copy that does not finish leaves its target as it was.</summary>
public sealed class RedisAbortTests
{
    [Theory]
    [InlineData("auto", "precopy deactivate final")]
    [InlineData("logical", "precopy")]
    public async Task Abort_AfterAPhase_RestoresTheTarget(string method, string phases)
    {
        await using RedisPair pair = await BeginRollbackAsync(method);
        await pair.RunAsync(phases.Split(' '));
        await pair.Target.AssertReadOnlyAsync();

        await pair.Cutover.AbortAsync();

        Assert.Equal(["old", "old"], await pair.Target.SendAsync("MGET key other"));
        await pair.Target.AssertReadOnlyAsync();
        Assert.Equal(["OK"], await pair.Source.SendAsync("SET key newer"));
    }

    [Fact]
    public async Task Start_AfterCrashDuringTheCopy_RestoresTheTarget()
    {
        await using RedisPair pair = await BeginRollbackAsync("logical");
        await pair.RunAsync("precopy");

        await pair.CrashAsync(pair.Target);

        Assert.Equal(["old", "old"], await pair.Target.SendAsync("MGET key other"));
    }

    [Theory]
    [InlineData("auto")]
    [InlineData("logical")]
    public async Task Activate_AfterCrashOfSourceDuringTheCopy_ServesThePreviousData(string method)
    {
        await using RedisPair pair = await BeginRollbackAsync(method);
        await pair.RunAsync("precopy");
        await pair.Source.KillAsync();

        await pair.Application.SetRoleAsync(pair.Target, isActive: true);

        Assert.Equal(["old", "old", "OK"], await pair.Target.SendAsync("MGET key other", "SET key later"));
    }

    [Theory]
    [InlineData("auto")]
    [InlineData("logical")]
    public async Task Switch_AfterKilledPrecopy_CopiesEverything(string method)
    {
        await using RedisPair pair = await BeginRollbackAsync(method);
        await pair.Source.AddSampleDataAsync();
        // The limit keeps the hook running for seconds.
        await pair.Source.SendAsync("SETRANGE ballast 3000000 x");
        pair.Cutover.Variables["REDIS_VERIFY_RATE_MB"] = "1";
        await using (RunningCommand hook = pair.Cutover.Start("precopy"))
            await hook.WaitForOutputAsync("lagBytes");
        await pair.Cutover.AbortAsync();

        await pair.Application.SwitchAsync("1.0");

        await pair.AssertCopiedAsync();
    }

    [Fact]
    public async Task Precopy_FromTargetThatWasLeftAsReplica_IsRefused()
    {
        await using RedisPair pair = await RedisPair.StartAsync(Debian, Debian);
        await pair.RunAsync("precopy");

        Output[] outputs = await new Cutover(pair.Application, from: "2.0", to: "1.0").TryRunAsync("precopy");

        Assert.Contains("is a replica of the other version", outputs[0].LastLine);
        Assert.Equal("master", await pair.Source.InfoAsync("role"));
    }

    private static Task<RedisPair> BeginRollbackAsync(string method)
    {
        Release source = ReleaseOf(method == "auto" ? Debian : Latest).WithVariable("REDIS_COPY", method);
        return new RedisPair(source, ReleaseOf(Debian), isForward: false).StartServersAsync(async pair =>
        {
            await pair.AddStaleDataAsync("MSET key old other old");
            await pair.Source.SendAsync("SET key new");
        });
    }
}
