using VersionManager.TestNetwork;
using static VersionManager.ServerCases.Redis.RedisBuild;

namespace VersionManager.ServerCases.Redis;

/// <summary>An operator stops a later version, replaces its files, and starts it.</summary>
public sealed class RedisRestoreTests
{
    [Theory]
    [InlineData("no", "rm -r *; tar xf $B ./dump.rdb", "tar xf $B ./dump.rdb", "rm -r *; tar xf $B")]
    [InlineData("yes", "rm -r *; tar xf $B ./dump.rdb", "rm -r *; tar xf $B ./appendonlydir", "rm -r *; tar xf $B")]
    public async Task Start_AfterARestore_ServesTheBackupToTheSameUsers(string appendOnly, params string[] restores)
    {
        string[] config = [$"appendonly {appendOnly}", "save 3600 1", "user app on >secret ~* +get"];
        await using RedisPair pair = await RedisPair.StartAsync(Debian, Debian, config: config);
        await pair.Cutover.SwitchAsync();
        Guest guest = pair.Target;
        string Run(string script) =>
            Tool.Run("sh", "-ec", $"cd {guest.Node.StateFolder("2.0")}; B={guest.Node.Folder}/backup.tar; {script}");
        await guest.SendAsync("SET key saved", "SAVE");
        Run("tar cf $B .");

        foreach (string restore in restores)
        {
            await guest.SendAsync("SET key later");
            await guest.StopAsync();
            Run(restore);
            await pair.Application.StartAsync(guest);

            Assert.Equal((restore, "saved"), (restore, (await guest.SendAsync("AUTH app secret", "GET key"))[^1]));
            Assert.Contains("NOAUTH", (await guest.TryRunAsync(["redis-cli", "GET", "key"])).Text, StringComparison.Ordinal);
        }
    }
}
