using static VersionManager.ServerCases.Redis.RedisBuild;
using static VersionManager.ServerCases.Redis.RedisReleases;

namespace VersionManager.ServerCases.Redis;

/// <summary>What CONFIG REWRITE saves lasts, and so do the writes in an append-only file that CONFIG SET has turned on.</summary>
public sealed class RedisRewriteTests : IAsyncDisposable
{
    private static readonly string[] Config = ["appendonly no", "save 3600 1", "maxmemory 1gb", "masterauth old"];

    private readonly Application _application = new();

    public ValueTask DisposeAsync() => _application.DisposeAsync();

    [Theory]
    [InlineData(Debian)]
    [InlineData(Redis74)]
    [InlineData(Redis8)]
    [InlineData(Valkey)]
    public async Task Crash_AfterARewrite_KeepsExactlyTheSavedChanges(RedisBuild build)
    {
        Guest guest = await _application.StartAsync(ReleaseOf(build, Config));
        await guest.SendAsync(
            "CONFIG SET maxmemory 0 masterauth '' save '10 20 30 40' notify-keyspace-events Ex",
            "CONFIG SET client-output-buffer-limit 'pubsub 1mb 1kb 5' proto-max-bulk-len 2gb"
        );
        string[] saved = await guest.SettingsAsync();

        await guest.SendAsync("CONFIG REWRITE", "CONFIG SET timeout 77");
        await _application.StartAsync(guest);

        Assert.Equal(saved, await guest.SettingsAsync());
        Assert.Equal(
            ["client-output-buffer-limit", "masterauth", "maxmemory", "notify-keyspace-events", "proto-max-bulk-len", "save"],
            File.ReadLines($"{guest.Node.StateFolder("1.0")}/carried-settings").Select(line => line.Split(' ')[0])
        );
    }

    [Fact]
    public async Task Switch_AfterARewriteAndARestart_CopiesTheSettingAndTheUser()
    {
        Guest newer = await _application.StartAsync(
            ReleaseOf(Debian, Config),
            ReleaseOf(Latest, Config) with
            {
                Version = "2.0",
            }
        );
        await _application.Active.SendAsync("CONFIG SET appendonly yes", "ACL SETUSER app on >a +ping", "CONFIG REWRITE");
        await WaitForLogAsync(_application.Active);
        await _application.RestartAsync("1.0");

        await _application.SwitchAsync("2.0");
        await _application.StartAsync(newer);

        Assert.Equal(["appendonly", "yes", "OK"], await newer.SendAsync("CONFIG GET appendonly", "AUTH app a"));
    }

    [Fact]
    public async Task Abort_AfterARewriteDuringTheCopy_KeepsNoTemporarySetting()
    {
        Release release = ReleaseOf(Debian, Config).WithVariable("REDIS_COPY", "logical");
        await using RedisPair pair = await RedisPair.StartAsync(release, release);
        string[] before = await pair.Source.SettingsAsync();
        await pair.RunAsync("check", "precopy");
        await pair.Source.SendAsync("CONFIG REWRITE");
        await Wait.UntilAsync(() => File.Exists($"{pair.Source.Node.StateFolder("1.0")}/carried-settings"));

        await pair.Cutover.AbortAsync();
        await pair.CrashAsync(pair.Source);

        Assert.Equal(before, await pair.Source.SettingsAsync());
    }

    [Fact]
    public async Task Crash_AppendOnlyFileTurnedOnWithoutARewrite_LosesNoWrite()
    {
        Guest guest = await _application.StartAsync(ReleaseOf(Debian, Config));
        await guest.SendAsync("SET key old", "SAVE", "CONFIG SET appendonly yes");
        await WaitForLogAsync(guest);
        await guest.SendAsync("SET key new");

        await _application.StartAsync(guest);

        Assert.Equal(["new"], await guest.SendAsync("GET key"));
    }

    [Fact]
    public async Task Crash_AppendOnlyFileTurnedOffAgain_DoesNotLoadIt()
    {
        Guest guest = await _application.StartAsync(ReleaseOf(Debian, "appendonly no", "save \"\""));
        await guest.SendAsync("SET key old", "CONFIG SET appendonly yes");
        await WaitForLogAsync(guest);
        await guest.SendAsync("CONFIG SET appendonly no", "DEL key");
        string marker = $"{guest.Node.StateFolder("1.0")}/control/outdated-log";
        await Wait.UntilAsync(() => File.GetLastWriteTimeUtc(marker) > DateTime.UnixEpoch);

        await _application.StartAsync(guest);

        Assert.Equal(["0"], await guest.SendAsync("DBSIZE"));
    }

    private static Task WaitForLogAsync(Guest guest) =>
        Wait.UntilAsync(() => guest.Log.Contains("Background AOF rewrite finished successfully", StringComparison.Ordinal));
}
