using System.Net;
using VersionManager.TestNetwork;
using static VersionManager.ServerCases.Redis.RedisBuild;
using static VersionManager.ServerCases.Redis.RedisReleases;

namespace VersionManager.ServerCases.Redis;

/// <summary>A server starts with the operator's configuration, and admits the clients that it names.</summary>
public sealed class RedisConfigTests : IAsyncDisposable
{
    private readonly Application _application = new();

    public ValueTask DisposeAsync() => _application.DisposeAsync();

    [Theory]
    [InlineData("\"a \\\"b\\\" \\x41\\\\\"")]
    [InlineData("'it\\'s #1'")]
    public async Task Start_DebiansFileSavedOnWindowsWithIncludedPassword_RequiresIt(string quotedPassword)
    {
        // This machine's own folder may have data, which the start would refuse to leave behind.
        string stock = File.ReadAllText("/etc/redis/redis.conf").Replace("\ndir /var/lib/redis", "\ndir /var/lib/unused");
        string text = $"\ufeff{stock}  INCLUDE\t\"more *.conf\" ".ReplaceLineEndings("\r\n");
        Release release = ReleaseOf(Debian)
            .WithoutPassword()
            .WithLines("more 1.conf", $"RequirePass {quotedPassword}", "user app on \">secret\" ~* +ping");

        Guest guest = await _application.StartAsync(release with { Files = release.Files.SetItem("redis.conf", text) });

        Assert.StartsWith("NOAUTH", (await guest.TrySendAsync("PING"))[0], StringComparison.Ordinal);
        Assert.Equal(
            ["OK", "dir", StateFolder, "OK"],
            await guest.SendAsync($"AUTH {quotedPassword}", "CONFIG GET dir", "AUTH app secret")
        );
    }

    [Fact]
    public async Task Start_BoundToLocalhostWithoutLoopbackClients_KeepsProtectedMode()
    {
        Guest guest = _application.Add(
            ReleaseOf(Debian, "bind 127.0.0.1 -::1").WithPassword("") with
            {
                LoopbackClients = false,
            }
        )[0];

        await guest.StartAsync();
        await guest.WaitForResponseAsync("PING", "PONG");

        Assert.Equal(["protected-mode", "yes"], await guest.SendAsync("CONFIG GET protected-mode"));
    }

    [Theory]
    [InlineData("", "", false)]
    [InlineData("bind *", "", false)]
    [InlineData("bind 127.0.0.1 -::1\nprotected-mode yes", "secret", false)]
    [InlineData("", "secret", true)]
    [InlineData("protected-mode no", "", true)]
    public async Task Start_WithThisConfiguration_AdmitsTheClientsOfAPlainServer(string lines, string password, bool isOpen)
    {
        Guest guest = await _application.StartAsync(ReleaseOf(Debian, lines).WithPassword(password));

        using NetworkNamespace client = _application.NetworkOf("1.0").AddHost("client", IPAddress.Parse("10.99.0.99"));
        string login = password == "" ? "" : $"--no-auth-warning -a {password}";
        Assert.Equal(isOpen, client.Run("sh", "-c", $"redis-cli -h {guest.Node.Address} {login} PING 2>&1 || :") == "PONG\n");
        Assert.Equal(["PONG"], await guest.SendAsync("PING"));
    }

    [Fact]
    public Task Start_ConfigurationThatItsUserCannotRead_NamesThePermission() =>
        AssertRefusedAsync(ReleaseOf(Debian, "include /etc/redis/redis.conf"), "may not read /etc/redis/redis.conf");

    [Fact]
    public Task Start_ConfigurationInUtf16_IsRefused() =>
        AssertRefusedAsync(ReleaseOf(Debian, string.Join('\0', "maxmemory 1gb".ToCharArray())), "UTF-16");

    [Fact]
    public Task Start_MissingInclude_IsRefused() => AssertRefusedAsync(ReleaseOf(Debian, "include missing.conf"), "missing.conf");

    [Theory]
    [InlineData("bind 127.0.0.1", false)]
    [InlineData("bind 10.0.0.5", true)]
    public Task Start_BindThatWouldBeWidened_IsRefused(string line, bool hasLoopbackClients) =>
        AssertRefusedAsync(ReleaseOf(Debian, line) with { LoopbackClients = hasLoopbackClients }, $"'{line}' cannot be kept");

    [Fact]
    public async Task Restart_OwnActivateHookWouldNotUnlock_TakesWrites()
    {
        Guest guest = await _application.StartAsync(ReleaseOf(Debian).WithHook("activate", "/bin/true"));

        await _application.RestartAsync("1.0");
        await _application.SetRoleAsync(guest, isActive: false);

        Assert.Equal(["OK"], await guest.SendAsync("SET key value"));
    }

    [Fact]
    public async Task Stop_ServerCannotSave_WaitsUntilItCan()
    {
        Guest guest = await _application.StartAsync(ReleaseOf(Debian, "appendonly no", "save 3600 1"));
        await guest.SendAsync("SET key kept");
        DirectoryInfo obstacle = Directory.CreateDirectory($"{guest.Node.StateFolder("1.0")}/dump.rdb");

        Task stopping = guest.StopAsync();
        // Each attempt logs this twice.
        await Wait.UntilAsync(() => guest.Log.Split("can't exit").Length > 3, () => guest.Log);
        obstacle.Delete();
        await stopping;

        await _application.StartAsync(guest);
        Assert.Equal(["kept"], await guest.SendAsync("GET key"));
    }

    private async Task AssertRefusedAsync(Release release, string reason) =>
        Assert.Contains(
            reason,
            (await Assert.ThrowsAsync<CommandException>(() => _application.StartAsync(release))).Output.LastLine
        );
}
