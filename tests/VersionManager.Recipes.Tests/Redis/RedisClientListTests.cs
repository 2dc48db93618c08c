using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Redis.Phases;

namespace VersionManager.Recipes.Tests;

public sealed class RedisClientListTests
{
    [Fact]
    public void Lines_GroupClients_WithoutReplicationAndTheRecipe()
    {
        const string list = """
            id=3 addr=10.0.0.5:4000 name=web flags=N cmd=get user=default
            id=4 addr=10.0.0.5:4001 name=web flags=b cmd=blpop user=default
            id=5 addr=[fd00::1]:4002 name= flags=P cmd=subscribe user=jobs lib-name=redis-py
            id=6 addr=/run/redis.sock:0 name= flags=U cmd=ping user=default
            id=7 addr=10.0.0.2:4003 name= flags=S cmd=replconf user=default
            id=8 addr=10.0.0.2:4004 name=sentinel-1-cmd flags=N cmd=ping user=default
            id=9 addr=127.0.0.1:4005 name=vmproxy-tracker flags=tB cmd=ping user=default
            id=10 addr=127.0.0.1:4006 name= flags=N cmd=client|list user=default
            """;

        Assert.Equal(
            ["client: 10.0.0.5 2 direct web", "client: fd00::1 1 direct redis-py, user jobs", "client: local 1 direct"],
            Client.Lines(ClientList.Parse(list))
        );
    }

    [Fact]
    public void Lines_ManyClients_AreCountedOnOneLine()
    {
        string[] lines = [.. Client.Lines(Enumerable.Range(0, 150).Select(n => new Client($"10.0.0.{n}", "a\nwarning: b")))];

        Assert.Equal(
            (101, "client: 10.0.0.0 1 direct a warning: b", "client: others 50 direct"),
            (lines.Length, lines[0], lines[^1])
        );
    }
}
