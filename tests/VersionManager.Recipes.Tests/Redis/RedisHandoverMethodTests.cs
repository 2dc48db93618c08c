using VersionManager.Contracts.Control;
using VersionManager.Contracts.Units;
using VersionManager.Recipes.Redis.Handovers;
using VersionManager.Recipes.Redis.Servers;
using static VersionManager.Recipes.Tests.RedisCases;

namespace VersionManager.Recipes.Tests;

public sealed class RedisHandoverMethodTests
{
    private static readonly HandoverMethod Large = new(
        Found.Service with
        {
            Unit = "a.service",
        },
        Found.Server.Saying("used_memory:1000000000"),
        Found.Unsaved.Config,
        IsAlone: true
    )
    {
        Directives = Unit("ExecStart=/usr/bin/redis-server /etc/redis.conf --supervised systemd\nExecStop=/bin/kill $MAINPID"),
    };

    [Fact]
    public void LargeServer_Replicates() => Assert.Equal((true, null), (Large.Replicates, Large.AddTo(new()).RestartSeconds));

    [Fact]
    public void SmallServer_RestartsWithoutANote()
    {
        HandoverMethod small = Large with { Server = Found.Server };

        Assert.Null(small.FindSparePort());
        Assert.Equal(new HostPlan(), small.AddTo(new()));
    }

    [Fact]
    public void Obstacle_GivesTheRestartsLengthAndReason()
    {
        (string Reason, HandoverMethod Method)[] cases =
        [
            ("REDIS_COPY", Large with { IsAllowed = false }),
            ("no systemd unit", Large with { Service = Found.Service }),
            ("Sentinel", Large with { IsAlone = false }),
            ("Cluster", Large with { Server = Large.Server.With("cluster-enabled", "yes") }),
            ("is replicated", Large with { Server = Large.Server.Saying(OfReplica) }),
            ("is replicated", Large with { Server = Large.Server.Saying("connected_slaves:1") }),
            ("Unix socket", Large with { Server = Large.Server.With("unixsocket", "/run/a") }),
            ("TLS", Large with { Server = Large.Server.With("tls-port", "6380") }),
            ("rename-command", Large with { Config = HostConfig.Parse("rename-command REPLICAOF \"\"\n") }),
            ("in its data folder", Large with { Config = HostConfig.Parse("logfile redis.log\n") }),
            ("mount point", Large with { CanRenameData = false }),
            ("own commands", Large with { Directives = Unit("ExecStart=/usr/bin/redis-server /etc/redis.conf --port 6379") }),
            ("own commands", Large with { Directives = Unit("ExecStop=/usr/bin/redis-cli shutdown") }),
            ("SELinux", Large with { IsConfinedBySelinux = true }),
            ("memory", Large with { AvailableMemory = 1_900_000_000 }),
        ];

        Assert.All(cases, each =>
        {
            HostPlan plan = each.Method.AddTo(new());
            Assert.Null(each.Method.FindSparePort());
            Assert.Equal(20, plan.RestartSeconds);
            Assert.Contains(each.Reason, plan.RestartReason);
        });
    }

    [Theory]
    [InlineData("db0:keys=5,expires=1,avg_ttl=9 db3:keys=2,expires=0,avg_ttl=0", null)]
    [InlineData("db0:keys=4,expires=1,avg_ttl=7 db3:keys=2,expires=0,avg_ttl=0", 0)]
    [InlineData("db0:keys=5,expires=1,avg_ttl=7 db3:keys=2,expires=1,avg_ttl=0", 3)]
    [InlineData("db0:keys=5,expires=1,avg_ttl=7", 3)]
    [InlineData("db0:keys=5,expires=1,avg_ttl=7 db1:keys=1,expires=0,avg_ttl=0 db3:keys=2,expires=0,avg_ttl=0", 1)]
    public void FindDifference_ComparesTheKeysOfEachDatabase(string replica, int? expected)
    {
        Info primary = new Info("").Saying("db0:keys=5,expires=1,avg_ttl=7 db3:keys=2,expires=0,avg_ttl=0");

        Assert.Equal(expected, ReplicaLink.FindDifference(primary, new Info("").Saying(replica)));
    }

    [Theory]
    [InlineData("port 6379\nbind 10.0.0.1\n")]
    [InlineData("port 6379\r\nbind 10.0.0.1\r\n")]
    public void SparePort_IsAddedOnceAndRemovedWhole(string raw)
    {
        string edited = ConfigEdits.WithSparePort(ConfigEdits.WithSparePort(raw, 16379), 16380);

        Assert.EndsWith("\nport 16380\nbind 127.0.0.1\n", edited);
        Assert.DoesNotContain("16379", edited);
        Assert.Equal(6379, HostConfig.Parse(edited).Port);
        Assert.Equal(raw, ConfigEdits.WithoutSparePort(edited));
    }

    private static UnitDirective[] Unit(string text) => [.. UnitDirective.Parse("/a.service", $"[Service]\n{text}")];
}
