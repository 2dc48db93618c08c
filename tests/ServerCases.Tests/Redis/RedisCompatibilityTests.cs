using VersionManager.TestNetwork;
using static VersionManager.ServerCases.Redis.RedisBuild;
using static VersionManager.ServerCases.Redis.RedisReleases;

namespace VersionManager.ServerCases.Redis;

/// <summary>The older release has the recipe of 0.2.0, no recipe, or another user, and so no usable supervisor.</summary>
public sealed class RedisCompatibilityTests
{
    private const string User = "user app on >old ~* +get";

    [Fact]
    public async Task Switch_FromEarlierRecipe_CarriesItsChanges()
    {
        await using RedisPair pair = await UpgradeEarlierRecipeAsync();

        await pair.Application.RestartAsync("2.0");

        string[] found = await pair.Target.SendAsync("CONFIG GET notify-keyspace-events", "AUTH app new", "GET key");
        Assert.Equal(["notify-keyspace-events", "xE", "OK", "old"], found);
    }

    [Fact]
    public async Task Activate_EarlierRecipeThatTheCleanupHasLocked_TakesWritesAgain()
    {
        await using RedisPair pair = await UpgradeEarlierRecipeAsync();
        await pair.Source.AssertReadOnlyAsync();

        await pair.Application.SetRoleAsync(pair.Source, isActive: true);

        Assert.Equal(["old", "OK"], await pair.Source.SendAsync("GET key", "SET key last"));
    }

    [Fact]
    public async Task Rollback_ToEarlierRecipeBreaksOff_KeepsItsData()
    {
        await using RedisPair pair = await UpgradeEarlierRecipeAsync();

        await BreakRollbackAsync(pair);

        await pair.Source.AssertReadOnlyAsync();
        Assert.Equal(["old", "1"], await pair.Source.SendAsync("GET key", "DBSIZE"));
    }

    [Fact]
    public async Task Rollback_ToEarlierRecipeAfterAFailedOne_GivesItTheDataAndWrites()
    {
        await using RedisPair pair = await UpgradeEarlierRecipeAsync();
        await BreakRollbackAsync(pair);
        await pair.Target.SendAsync("DEL large");

        await pair.Application.SwitchAsync("1.0");

        Assert.Equal(["new", "301", "OK"], await pair.Source.SendAsync("GET key", "DBSIZE", "SET key newer"));
    }

    [Fact]
    public async Task SwitchAndRollback_ReleaseWithoutRecipe_KeepAllData()
    {
        Release newer = ReleaseOf(Latest, "bind 0.0.0.0", "protected-mode no", "dir /var/lib/cache").WithoutPassword();
        Release plain = newer with
        {
            Start = ["redis-server", "redis.conf"],
            State = ["/var/lib/cache"],
            User = "root",
            Hooks = [],
        };
        await using RedisPair pair = await RedisPair.StartAsync(plain.WithHook("health", "redis-cli", "-e", "PING"), newer);
        await pair.Source.AddSampleDataAsync();
        string[] before = await pair.Source.DigestAsync();

        await pair.Cutover.SwitchAsync();

        Assert.Equal(before, await pair.Target.DigestAsync());
        Assert.Equal(["1", "4"], await pair.Target.SendAsync("DEL sample:empty", "RPUSH sample:list:3 new"));
        string[] changed = await pair.Target.DigestAsync();

        await pair.Application.SwitchAsync("1.0");

        Assert.Equal(changed, await pair.Source.DigestAsync());
    }

    [Fact]
    public async Task SwitchAndRollback_OlderReleaseOfAnotherUser_WarnAndKeepAllData()
    {
        await using RedisPair pair = await RedisPair.StartAsync(
            ReleaseOf(Debian, "appendonly no") with
            {
                User = "redis",
            },
            ReleaseOf(Latest, "appendonly no")
        );
        Tool.Run("chmod", "750", pair.Source.Node.StateFolder("1.0"));
        await pair.Source.SendAsync("RPUSH written imported");

        await pair.Cutover.SwitchAsync();
        await pair.Target.SendAsync("RPUSH written upgraded");
        await pair.Application.SwitchAsync("1.0");
        await pair.Application.RestartAsync("1.0");

        Assert.Contains("-User redis", pair.Cutover["check"].Text);
        Assert.Equal(["imported", "upgraded"], await pair.Source.SendAsync("LRANGE written 0 -1"));
    }

    private static async Task<RedisPair> UpgradeEarlierRecipeAsync()
    {
        Release newer = ReleaseOf(Latest, User, "proto-max-bulk-len 8mb").WithoutPassword();
        DirectoryInfo folder = Directory.CreateTempSubdirectory();
        try
        {
            Tool.Run(
                "tar",
                "-xf",
                Checkout.PathOf("tests/StoredFiles/5edadbf-recipes/redis.tar.xz"),
                "-C",
                $"{folder}",
                "release"
            );
            Release earlier = Release.FromManifest("1.0", $"{folder}/release/recipe", $"{folder}/release/release.json");
            return await new RedisPair(earlier.WithLines("redis.conf", User), newer).StartServersAsync(async pair =>
            {
                await pair.Source.SendAsync(
                    "SET key old",
                    "CONFIG SET notify-keyspace-events Ex",
                    "ACL SETUSER app resetpass >new"
                );
                await pair.Cutover.SwitchAsync();
            });
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    // The older server rejects one value in the middle of a logical copy's snapshot.
    private static async Task BreakRollbackAsync(RedisPair pair)
    {
        await pair.Target.SendAsync("SET key new", RedisCli.Repeat(300, "'SET', 'key' .. i, 1"), "SETRANGE large 2000000 x");
        await pair.Source.SendAsync("CONFIG SET proto-max-bulk-len 1mb");
        pair.Application.Settings["REDIS_COPY"] = "logical";
        Assert.Equal("precopy", (await Assert.ThrowsAsync<CommandException>(() => pair.Application.SwitchAsync("1.0"))).What);
    }
}
