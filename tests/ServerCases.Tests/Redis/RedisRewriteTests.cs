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

    [Theory]
    [InlineData(Debian, "", "")]
    [InlineData(Debian, "old", "")]
    [InlineData(Latest, "old", "user default on >old ~* &* +@all")]
    public async Task Crash_AfterARewrittenPassword_AdmitsOnlyThat(RedisBuild build, string declared, string user)
    {
        Guest guest = await _application.StartAsync(ReleaseOf(build, user).WithPassword(declared));
        await guest.SendAsync("CONFIG SET requirepass 'new 1kb'", "CONFIG REWRITE");

        await _application.StartAsync(guest);

        Assert.Contains("NOAUTH", (await guest.TrySendAsync("PING"))[^1], StringComparison.Ordinal);
        Assert.Equal("PONG", (await guest.TrySendAsync("AUTH 'new 1kb'", "PING"))[^1]);
    }

    [Fact]
    public async Task Start_PasswordDeclaredAfterARewrite_ForgetsTheRewrittenOne()
    {
        Guest guest = await _application.StartAsync(ReleaseOf(Debian).WithPassword("old"));
        await guest.SendAsync("CONFIG SET requirepass new", "CONFIG REWRITE");
        await _application.RestartAsync("1.0");

        foreach (string declared in new[] { "third", "old" })
        {
            _application.Settings["REDIS_PASSWORD"] = declared;
            await _application.RestartAsync("1.0");

            string[] responses = await guest.TrySendAsync("AUTH new", $"AUTH {declared}");
            Assert.Equal(["WRONGPASS", "OK"], responses[^2..].Select(line => line.Split(' ')[0]));
        }
    }

    [Theory]
    [InlineData("bind *", "bind '127.0.0.1 -::1'")]
    [InlineData("bind 127.0.0.1 -::1", "requirepass new")]
    public async Task Crash_AfterARewriteOfALocalServer_AdmitsNoOtherHost(string declared, string change)
    {
        Guest guest = await _application.StartAsync(
            ReleaseOf(Debian, declared, declared == "bind *" ? "" : "protected-mode yes").WithoutPassword()
        );
        await guest.SendAsync($"CONFIG SET {change}", "CONFIG REWRITE");

        await _application.StartAsync(guest);

        Assert.Equal("127.0.0.1 -::1", (await guest.TrySendAsync("AUTH new", "CONFIG GET bind"))[^1]);
    }

    [Fact]
    public async Task Activate_RightAfterARewrite_DoesNotKeepTheSuspendedCandidacy()
    {
        const string Get = "CONFIG GET cluster-replica-no-failover";
        const string Rewrites = $"while redis-cli {Get} | grep -q yes; do redis-cli CONFIG REWRITE; sleep 0.04; done; echo ended";
        Guest guest = await _application.StartAsync(ReleaseOf(Debian, "cluster-enabled yes").WithoutPassword());
        await guest.StartAsync();
        await guest.WaitForResponseAsync(Get, "yes");
        await using (RunningCommand rewrites = guest.Start(["sh", "-c", Rewrites]))
        {
            await rewrites.WaitForOutputAsync("OK");
            await _application.SetRoleAsync(guest, isActive: true);
            await rewrites.WaitForOutputAsync("ended");
        }

        await _application.RestartAsync("1.0");

        Assert.Equal("no", (await guest.SendAsync(Get))[^1]);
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
