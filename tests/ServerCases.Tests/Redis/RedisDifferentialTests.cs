using static VersionManager.ServerCases.Redis.RedisBuild;
using static VersionManager.ServerCases.Redis.RedisReleases;

namespace VersionManager.ServerCases.Redis;

/// <summary>
/// After a switch, a rollback and a restart after each, clients read what an unswitched server with the same writes returns.
/// Ten seeds share the switches and their settings, and each has its own keys, user and function.
/// </summary>
public sealed class RedisDifferentialTests
{
    private const string User = "user app on >first ~* +get";

    private static readonly SeedGroups<ILookup<int, string>> Groups = new(defaultCount: 20, size: 10, FindDifferencesAsync);

    public static TheoryData<int> Seeds => [.. Groups.Seeds];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Switches_UnderRandomWrites_EqualAnUnswitchedServer(int seed) =>
        Assert.Equal("", string.Join('\n', (await Groups.ResultOfAsync(seed))[seed]));

    private static async Task<ILookup<int, string>> FindDifferencesAsync(int group, int[] seeds)
    {
        await using RedisPair pair = await RedisPair.StartAsync(
            ReleaseOf(Debian, User).WithoutPassword(),
            ReleaseOf(Latest, User).WithoutPassword()
        );
        await using var control = new Application();
        Guest reference = await control.StartAsync(ReferenceRelease());
        using var client = new PythonClient("differential", $"unix://{reference.PathOf("/tmp/socket")}");
        Application application = pair.Application;
        List<(int Seed, string Text)> differences = [];
        await client.SendAsync(application.Active, $"load {group} {string.Join(' ', seeds)}");
        foreach (int major in (int[])[2, 1])
        {
            // Valkey's data returns to Redis by a logical copy in any case.
            application.Settings["REDIS_COPY"] = (group + major) % 2 == 1 ? "logical" : "auto";
            await client.SendAsync(application.Active, "write");
            await application.SwitchAsync($"{major}.0", () => client.SendAsync(application.Active, "stop"));
            await CompareAsync($"after the switch to {major}.0");
            // Without an append-only file, a restart loses later writes by design.
            if (await application.Active.CounterAsync("aof_enabled") == 0)
                await application.Active.SendAsync("SAVE");
            await application.RestartAsync($"{major}.0");
            await CompareAsync($"after the restart of {major}.0");
        }
        return differences.ToLookup(entry => entry.Seed, entry => entry.Text);

        async Task CompareAsync(string moment)
        {
            var found = await client.SendAsync<Dictionary<int, string[]>>(application.Active, "compare");
            differences.AddRange(seeds.SelectMany(seed => found[seed].Select(text => (seed, $"{moment}: {text}"))));
        }
    }

    private static Release ReferenceRelease()
    {
        Release release = ReleaseOf(Debian, User, "port 0", "unixsocket /tmp/socket", "dir /tmp");
        return (release with { Start = ["redis-server", "redis.conf"], Hooks = [] }).WithHook(
            "health",
            "redis-cli",
            "-e",
            "-s",
            "/tmp/socket",
            "PING"
        );
    }
}
