using VersionManager.TestNetwork;
using static VersionManager.ServerCases.Redis.RedisBuild;
using static VersionManager.ServerCases.Redis.RedisReleases;

namespace VersionManager.ServerCases.Redis;

/// <summary>The check observes what its decisions need, which have unit tests of their own.</summary>
public sealed class RedisCheckTests
{
    private static readonly string[] Hiding = ["rename-command KEYS \"\"", "rename-command REPLICAOF \"\""];

    [Theory]
    [InlineData("", "SELECT 9\nSET a 1", "databases 4", "Database 9")]
    [InlineData("", "SETRANGE a 9000000 x", "maxmemory 4mb", "maxmemory")]
    [InlineData("cluster-enabled yes", "PING", "", "Cluster mode")]
    [InlineData("rename-command KEYS \"\"", "PING", "", "rename-command hides KEYS")]
    [InlineData("bind 127.0.0.1", "PING", "", "other hosts would reach")]
    public async Task Check_TargetWouldLoseDataOrWidenAccess_Refuses(string source, string commands, string target, string reason)
    {
        await using RedisPair pair = await RedisPair.StartAsync(
            ReleaseOf(Debian, source).WithoutPassword(),
            ReleaseOf(Debian, target).WithoutPassword()
        );
        await pair.Source.SendAsync(commands);

        Assert.Contains(reason, await pair.FailAsync("check"));
    }

    [Fact]
    public async Task Check_OfACluster_NamesEachObstacleUntilItsRemedy()
    {
        Release release = ReleaseOf(Debian, "cluster-enabled yes") with { Ports = ["tcp/6379", "tcp/16379"] };
        await using var application = new Application(nodes: 2);
        await application.StartAsync(release, release with { Version = "2.0" });
        (Guest first, Guest second) = (application.Active, application.GuestsOf("1.0")[1]);
        string id = (await second.SendAsync("CLUSTER MYID"))[0];
        await first.SendAsync("CLUSTER ADDSLOTSRANGE 0 16383", $"CLUSTER MEET {second.Node.Address} 6379");
        await WaitForAsync(second, "CLUSTER NODES", "0-16383");
        await first.WaitForResponseAsync($"CLUSTER SETSLOT 0 MIGRATING {id}", "OK");

        string fix = (await CheckFirstAsync()).CommandIn("Resharding");
        await first.RunAsync(fix.Split(' '), variables: new Dictionary<string, string> { ["REDISCLI_AUTH"] = Password });
        await second.KillAsync();
        await first.SendAsync("CONFIG SET cluster-node-timeout 100");
        await WaitForAsync(first, "CLUSTER NODES", "fail");
        await first.SendAsync((await CheckFirstAsync()).CommandIn("NodeDown", "run (.+) on all"));

        await WaitForAsync(first, "CLUSTER INFO", "cluster_state:ok");
        (await CheckFirstAsync()).Require("check");

        async Task<Output> CheckFirstAsync()
        {
            await using RunningCommand check = application.BeginCutover("2.0").Start("check");
            return await check.FinishAsync();
        }

        static Task WaitForAsync(Guest guest, string command, string text) =>
            Wait.UntilSlowAsync(async () =>
                (await guest.SendAsync(command)).Any(line => line.Contains(text, StringComparison.Ordinal))
            );
    }

    [Fact]
    public async Task Check_TargetHidesConfig_Refuses()
    {
        await using var pair = new RedisPair(ReleaseOf(Debian), ReleaseOf(Debian, "rename-command CONFIG \"\""));
        await pair.Application.StartAsync(pair.Source);
        await pair.Target.StartAsync();
        // No hook could unlock this server, so the recipe starts it again without the lock.
        await pair.Target.WaitForResponseAsync("SET a 1", "OK");

        Assert.Matches("CONFIG.*rename-command", await pair.FailAsync("check"));
    }

    [Fact]
    public async Task Check_TargetLacksAModule_Refuses()
    {
        await using var pair = new RedisPair(ReleaseOf(Debian, "loadmodule /run/release/example.so"), ReleaseOf(Debian));
        string library = $"{pair.Source.Node.Folder}/releases/1.0/example.so";
        Tool.Run("cc", "-shared", "-fPIC", "-DNAME=\"example\"", "-o", library, Checkout.OwnPath("Redis/module.c"));
        Tool.Run("chmod", "755", library);
        await Task.WhenAll(pair.Application.StartAsync(pair.Source), pair.Application.StartAsync(pair.Target));

        Assert.Contains("module 'example'", await pair.FailAsync("check"));
    }

    [Fact]
    public async Task Check_SourceHasForeignReplica_Refuses()
    {
        Release release = ReleaseOf(Debian, "repl-diskless-sync-delay 0").WithoutPassword();
        await using RedisPair pair = await RedisPair.StartAsync(release, release);
        await using RunningCommand replica = pair.Source.Start(
            "redis-server --port 7000 --dir /tmp --replicaof 127.0.0.1 6379 --replica-announce-ip 127.9.9.9".Split(' ')
        );
        await pair.Source.WaitForInfoAsync("connected_slaves", "1");

        Assert.Contains("replica at 127.9.9.9", await pair.FailAsync("check"));
    }

    [Fact]
    public async Task Check_RestrictionAndSettingDroppedUnasked_RefusesBoth()
    {
        await using RedisPair pair = await StartRestrictedAsync();

        Assert.Matches("is restricted.*databases would change", await pair.FailAsync("check"));
    }

    [Fact]
    public async Task Check_RestrictionAndSettingDroppedOnRequest_WarnsOfBoth()
    {
        await using RedisPair pair = await StartRestrictedAsync("databases 16", "user default on >a ~* &* +@all");

        string warnings = (await pair.RunAsync("check")).Text;

        Assert.Contains("warning: The ACL user 'default' changes from", warnings);
        Assert.Contains("warning: databases changes from", warnings);
    }

    [Fact]
    public async Task Check_CommandsShownOnRequest_ClosesTheWayBack()
    {
        Release newer = ReleaseOf(Debian, "rename-command KEYS KEYS", "rename-command REPLICAOF REPLICAOF");
        await using RedisPair pair = await RedisPair.StartAsync(ReleaseOf(Debian, Hiding), newer);
        pair.Cutover.Variables["VM_ACCEPT"] = "NoRollback";

        await pair.Cutover.SwitchAsync();

        Assert.Matches("(?s)Going back.*refused.*REPLICAOF.*KEYS is no longer hidden", pair.Cutover["check"].Text);
        Output back = await pair.Application.CheckAsync("1.0");
        Assert.NotEqual(0, back.ExitCode);
        Assert.Contains("needs the command REPLICAOF", back.LastLine);
    }

    [Fact]
    public async Task Check_PasswordReplacedAtRunTime_RefusesToRestoreIt()
    {
        await using RedisPair pair = await RedisPair.StartAsync(Debian, Debian);
        await pair.Source.SendAsync("CONFIG SET requirepass new");
        pair.Cutover.Variables["REDIS_PREDECESSOR_PASSWORD"] = "new";

        Assert.Contains("was changed at run time", await pair.FailAsync("check"));
    }

    [Fact]
    public async Task Check_WrongPassword_NamesTheSetting()
    {
        await using RedisPair pair = await RedisPair.StartAsync(Debian, Debian);
        pair.Application.Settings["REDIS_PASSWORD"] = "changed";
        pair.Cutover.Variables["REDIS_PREDECESSOR_PASSWORD"] = Password;

        Assert.EndsWith("Set REDIS_PASSWORD. [LoginDenied]", await pair.FailAsync("check"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Activate_WrongPassword_StillUnlocks()
    {
        await using RedisPair pair = await RedisPair.StartAsync(Debian, Debian);
        pair.Application.Settings["REDIS_PASSWORD"] = "changed";

        await pair.Cutover.CommitAsync();

        Assert.Contains("WRONGPASS", pair.Cutover["activate"].Text);
        Assert.Equal(["OK"], await pair.Target.SendAsync("SET a 1"));
    }

    [Theory]
    [InlineData("", "default")]
    [InlineData("old", "admin")]
    public async Task Switch_NewPasswords_AreAccepted(string before, string user)
    {
        await using RedisPair pair = await RedisPair.StartAsync(
            ReleaseOf(Debian).WithPassword(before).WithVariable("REDIS_USER", user),
            ReleaseOf(Debian, "bind *", "user app on >new +ping").WithVariable("REDIS_USER", user)
        );
        await pair.Source.SendAsync("SET a 1", "ACL SETUSER app on >old");

        await pair.Cutover.SwitchAsync();

        Assert.Equal(["1", "OK"], await pair.Target.SendAsync("GET a", "AUTH app new"));
    }

    private static Task<RedisPair> StartRestrictedAsync(params string[] targetConfig) =>
        RedisPair.StartAsync(
            ReleaseOf(Debian, "databases 32", "user default on >a ~* &* +@all -keys").WithPassword("a"),
            ReleaseOf(Debian, targetConfig).WithPassword("a")
        );
}
