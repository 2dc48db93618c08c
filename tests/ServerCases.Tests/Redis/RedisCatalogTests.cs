using static VersionManager.ServerCases.Redis.RedisBuild;
using static VersionManager.ServerCases.Redis.RedisReleases;

namespace VersionManager.ServerCases.Redis;

/// <summary>
/// Changes to the users, functions, settings and keys of a version that is not active are repaired and reported. Each seed is
/// one switch, and one pair of servers goes back and forth: by replication to the newer one, and by a logical copy to the older.
/// </summary>
public sealed class RedisCatalogTests
{
    private static readonly string[] UserChanges =
    [
        "off",
        ">planted",
        "nopass",
        "+flushall",
        "-get",
        "%R~planted",
        "&planted",
        "(~planted +get)",
    ];

    private static readonly string[] Rules =
    [
        "+@read -keys",
        "+@all -@dangerous +config|get",
        "+set (%W~log:* &news +@list)",
        "allchannels +@pubsub",
        "+select|0 %R~r:*",
    ];

    private static readonly string[] Reads =
    [
        "ACL LIST",
        "FUNCTION LIST LIBRARYNAME changed WITHCODE",
        "FCALL deleted 0",
        "FUNCTION LIST LIBRARYNAME extra",
        "CONFIG GET timeout",
        "CONFIG GET slowlog-max-len",
        "MGET changed deleted extra",
    ];

    [Fact]
    public async Task Switches_PlantedDifferences_AreRepairedAndReported()
    {
        await using RedisPair pair = await StartAsync(Latest);
        Application application = pair.Application;
        Dictionary<string, string[]> expected = new() { ["1.0"] = await ReadAsync(pair.Source) };
        await pair.Cutover.SwitchAsync();
        expected["2.0"] = await ReadAsync(pair.Target);
        // Six seeds cover both directions with a stale version, a waiting copy, and a copy just before its pause.
        foreach (int seed in SeedRange.Of(6))
        {
            Cutover cutover = BeginNext(application);
            if (seed % 3 > 0)
                await cutover.RunAsync("check", "precopy");
            string[] planted = await PlantAsync(cutover.Target, new Random(seed));
            if (seed % 3 < 2)
                await cutover.RunAsync("check", "precopy");
            string[] repaired = (await cutover.RunAsync("deactivate", "final")).Verification!.Repaired;
            await cutover.CommitAsync();

            Assert.True(
                repaired.Length == planted.Length
                    && planted.All(name => repaired.Any(text => text.Contains(name, StringComparison.Ordinal))),
                $"Seed {seed}: {string.Join("; ", repaired)}"
            );
            Assert.Equal(expected[application.ActiveVersion], await ReadAsync(application.Active));
        }
    }

    [Theory]
    [InlineData(Latest)]
    [InlineData(Redis8)]
    public async Task Switches_OnlyClientsChangeThings_ReportNothing(RedisBuild newer)
    {
        // With many seeds, a guest runs up to ten servers, which share the hooks' processes. Each gets its own seed.
        int servers = Math.Clamp(SeedRange.Count(2) / 10, 1, 10);
        await using RedisPair pair = await StartAsync(newer, servers);
        foreach ((int round, int[] seeds) in SeedRange.Of(2).Chunk(servers).Index())
        {
            Random[] randoms = [.. seeds.Select(seed => new Random(seed))];
            Cutover cutover = BeginNext(pair.Application);
            await Task.WhenAll(randoms.Select((random, server) => UseAsync(cutover.Source, server, random)));
            if (round % 7 == 1)
                await pair.Application.RestartAsync(cutover.Target.Version);
            if (round % 5 == 0)
                await cutover.RunAsync("precopy");
            await cutover.RunAsync("precopy");
            await Task.WhenAll(randoms.Select((random, server) => UseAsync(cutover.Source, server, random)));
            Verification final = (await cutover.RunAsync("deactivate", "final")).Verification!;
            await cutover.CommitAsync();

            Assert.Equal($"{seeds[0]}:", $"{seeds[0]}:{string.Join("; ", [.. final.Repaired, .. final.NotCompared])}");
        }
    }

    [Fact]
    public async Task Rollback_AfterExpiryAndAnAbort_ReportsOnlyTheChangedKey()
    {
        await using RedisPair pair = await RedisPair.StartAsync(Debian, Debian, config: ["enable-debug-command yes"]);
        await pair.Cutover.RunAsync("precopy", "deactivate", "final");
        // The key is removed only when it is read, which is after the cleanup has recorded the server.
        await pair.Source.SendAsync("DEBUG SET-ACTIVE-EXPIRE 0", "CONFIG SET min-replicas-to-write 0", "SET session 1 PX 1");
        await pair.Cutover.CommitAsync();
        await pair.Source.SendAsync("GET session", "SET planted 1");
        await pair.Application.FollowAsync();
        Cutover aborted = pair.Application.BeginCutover("1.0");
        await aborted.RunAsync("precopy");
        await aborted.AbortAsync();

        Assert.Equal(["key \"planted\""], (await pair.Application.SwitchAsync("1.0"))["final"].Verification!.Repaired);
    }

    [Fact]
    public async Task Rollback_AfterAFlushOfTheStaleVersion_NamesTheCommand()
    {
        await using RedisPair pair = await StartAsync(Debian);
        await pair.Cutover.SwitchAsync();
        await pair.Source.SendAsync("CONFIG SET min-replicas-to-write 0", "FLUSHALL");

        Assert.Equal(["data changed by FLUSHALL"], (await pair.Application.SwitchAsync("1.0"))["final"].Verification!.Repaired);
    }

    [Fact]
    public async Task Switch_WaitingCopyWasDetached_SaysSo()
    {
        await using RedisPair pair = await StartAsync(Debian);
        await pair.RunAsync("precopy");
        await pair.Target.SendAsync("REPLICAOF NO ONE");
        await pair.RunAsync("precopy");

        Assert.Equal(["all data: replication was stopped"], (await pair.PauseAsync()).Repaired);
    }

    [Fact]
    public async Task CompareOnRequest_UsersChangedInBothVersions_NamesThoseOfTheCopy()
    {
        await using RedisPair pair = await StartAsync(Debian);
        await pair.RunAsync("precopy");
        await pair.Source.SendAsync("ACL SETUSER later on");
        await pair.Target.SendAsync("ACL SETUSER declared nopass");
        pair.Cutover.Variables["VM_COMPARE"] = "1";

        await pair.FailAsync("waiting");

        Assert.Equal(["ACL user declared"], pair.Cutover["waiting"].Verification!.Differences);
    }

    // Redis 7.0 shows this default flag only for a user that was reset.
    private static async Task<string[]> ReadAsync(Guest guest) =>
        [.. (await guest.SendAsync(Reads)).Select(line => line.Replace(" sanitize-payload", "", StringComparison.Ordinal))];

    private static Cutover BeginNext(Application application) =>
        application.BeginCutover(application.ActiveVersion == "1.0" ? "2.0" : "1.0");

    private static string Load(string name, int result) =>
        $"FUNCTION LOAD REPLACE \"#!lua name={name}\\nredis.register_function('{name}', function() return {result} end)\"";

    // The releases differ in one user and one setting, which each version must get as its own release states.
    private static Task<RedisPair> StartAsync(RedisBuild newer, int servers = 1) =>
        new RedisPair(
            ReleaseOf(Debian, "user declared on >old ~a +get", "slowlog-max-len 10", "hz 100").WithServers(servers),
            ReleaseOf(newer, "user declared on >new ~a +get +set", "slowlog-max-len 20", "hz 100").WithServers(servers)
        ).StartServersAsync(pair =>
            pair.Source.SendAsync([
                "MSET changed 1 deleted 1",
                Load("changed", 1),
                Load("deleted", 1),
                "ACL SETUSER deleted on >a",
                .. UserChanges.Select((_, index) => $"ACL SETUSER u{index} on >a ~a +get (~b +set)"),
            ])
        );

    private static async Task UseAsync(Guest active, int server, Random random)
    {
        string[] commands =
        [
            $"ACL DELUSER u{random.Next(8)}",
            $"ACL SETUSER u{random.Next(8)} reset on >{random.Next()} {Rules[random.Next(Rules.Length)]}",
            random.Next(4) == 0 ? "FUNCTION FLUSH" : Load($"f{random.Next(3)}", random.Next()),
            $"CONFIG SET timeout {random.Next(900, 999)} notify-keyspace-events {(random.Next(2) == 0 ? "KEA" : "Ex")}",
            RedisCli.Repeat(50, $"'SET', 'session' .. i, 1, 'PX', i * {random.Next(20, 99)}"),
            $"INCR k{random.Next(9)}",
            $"DEL k{random.Next(9)}",
        ];
        Assert.Matches(@"^(OK|f?\d|\s)+$", (await active.RunCliAsync(["-p", $"{6379 + server}"], commands)).Text);
    }

    // Returns a part of each entry that the evidence must have.
    private static async Task<string[]> PlantAsync(Guest target, Random random)
    {
        int shift = random.Next(UserChanges.Length);
        (string Name, string Command)[] plantings =
        [
            .. UserChanges.Select(
                (_, at) => ($"user u{at}", $"ACL SETUSER u{at} {UserChanges[(at + shift) % UserChanges.Length]}")
            ),
            ("user declared", random.Next(4) == 0 ? "ACL DELUSER declared" : $"ACL SETUSER declared {UserChanges[shift]}"),
            ("user deleted", "ACL DELUSER deleted"),
            ("user extra", "ACL SETUSER extra on nopass +@all"),
            ("library changed", Load("changed", random.Next(2, 99))),
            ("library deleted", "FUNCTION DELETE deleted"),
            ("library extra", Load("extra", 1)),
            ("setting timeout", $"CONFIG SET timeout {random.Next(100, 999)}"),
            ("setting slowlog-max-len", "CONFIG SET slowlog-max-len 30"),
            ("\"changed\"", "INCR changed"),
            ("\"deleted\"", "DEL deleted"),
            ("\"extra\"", "SET extra 1"),
        ];
        random.Shuffle(plantings);
        string locked = (await target.SendAsync("CONFIG GET min-replicas-to-write"))[1];
        await target.PlantAsync([
            "CONFIG SET min-replicas-to-write 0",
            .. plantings.Select(planting => planting.Command),
            $"CONFIG SET min-replicas-to-write {locked}",
        ]);
        if (random.Next(2) == 0)
            await target.SendAsync("ACL SAVE");
        return [.. plantings.Select(planting => planting.Name)];
    }
}
