using static VersionManager.ServerCases.Redis.RedisBuild;
using static VersionManager.ServerCases.Redis.RedisReleases;

namespace VersionManager.ServerCases.Redis;

/// <summary>Data files that a start script copies in are loaded once, or refused, but never ignored.</summary>
public sealed class RedisDataFileTests : IAsyncDisposable
{
    private const string Origin = "/var/lib/origin";
    private const string StartScript = $"""[ -z "$FROM" ] || cp -a "{Origin}/$FROM" "{StateFolder}/$TO"; exec recipe/start.sh""";

    private readonly Application _application = new();

    public ValueTask DisposeAsync() => _application.DisposeAsync();

    [Theory]
    [InlineData(Latest, "dump.rdb", "dump.rdb", "")]
    [InlineData(Debian, "dump.rdb", "cache.rdb", "dbfilename cache.rdb")]
    [InlineData(Redis8, "dump.rdb", "a b.rdb", "dbfilename \"a b.rdb\"\nappendonly yes")]
    [InlineData(Debian, "old.aof", "appendonly.aof", "")]
    public async Task Start_FileCopiedEveryTime_IsLoadedOnce(RedisBuild build, string from, string to, string config)
    {
        Guest guest = await PrepareAsync(build, config);
        CopyAtStart(from, to);

        await _application.StartAsync(guest);
        await guest.SendAsync("APPEND key !");
        await _application.StartAsync(guest);

        Assert.Equal(["imported!"], await guest.SendAsync("GET key"));
    }

    [Theory]
    [InlineData("appendonlydir", "appendonlydir", "appendonly no", "'appendonly no'")]
    [InlineData("script.aof", "appendonly.aof", "appendonly yes", "has scripts")]
    [InlineData("", "", $"dir {Origin}", "has data that this version would not load")]
    public async Task Start_DataWouldBeLost_IsRefused(string from, string to, string config, string reason)
    {
        Guest guest = await PrepareAsync(Debian, config);
        CopyAtStart(from, to);

        Assert.Contains(reason, await FailToStartAsync(guest));
    }

    [Fact]
    public async Task Start_OwnSnapshotBesideAppendOnlyFile_IsAccepted()
    {
        Guest guest = await PrepareAsync(Debian, "appendonly yes");
        await _application.StartAsync(guest);
        await guest.SendAsync("SET key own", "SAVE");
        DateTime saved = DateTime.UtcNow;
        // The recipe knows when its start began only to within 30 ms.
        await Wait.UntilAsync(() => DateTime.UtcNow > saved.AddMilliseconds(50));

        await _application.StartAsync(guest);

        Assert.Equal(["own"], await guest.SendAsync("GET key"));
    }

    [Fact]
    public async Task Start_SnapshotCopiedBesideAppendOnlyFile_IsRefusedUntilItIsRemoved()
    {
        Guest guest = await PrepareAsync(Debian, "appendonly yes");
        await _application.StartAsync(guest);
        await guest.SendAsync("SET key own");

        CopyAtStart("dump.rdb", "dump.rdb");
        Assert.Matches("ignore.*dump.rdb", await FailToStartAsync(guest));
        CopyAtStart("", "");
        Assert.Matches("ignore.*dump.rdb", await FailToStartAsync(guest));

        File.Delete($"{guest.Node.StateFolder("1.0")}/dump.rdb");
        await _application.StartAsync(guest);
        Assert.Equal(["own"], await guest.SendAsync("GET key"));
    }

    private async Task<Guest> PrepareAsync(RedisBuild build, string config)
    {
        Release release = ReleaseOf(build, config) with { Start = ["sh", "-ec", StartScript], State = [StateFolder, Origin] };
        Guest guest = _application.Add(release)[0];
        await guest.StartEmptyAsync();
        await guest.RunAsync(["/run/tests/ServerCases.Tests/Redis/write-data-files.sh", Origin]);
        return guest;
    }

    private void CopyAtStart(string from, string to) => (_application.Settings["FROM"], _application.Settings["TO"]) = (from, to);

    private async Task<string> FailToStartAsync(Guest guest) =>
        (await Assert.ThrowsAsync<CommandException>(() => _application.StartAsync(guest))).Output.LastLine;
}
