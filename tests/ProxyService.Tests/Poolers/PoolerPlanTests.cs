using VersionManager.Contracts;
using VersionManager.Contracts.Releases;
using VersionManager.ProxyService.Poolers;

namespace VersionManager.ProxyService.Tests.Poolers;

/// <summary>tests/Pester/DataSafety/PostgresqlHost/Upgrades.ps1 runs a real one.</summary>
public sealed class PoolerPlanTests
{
    private static readonly ReleaseManifest Offering = new()
    {
        Application = "db",
        Version = new(2, 0),
        Start = ["server"],
        Ports = ["tcp/5432"],
        State = ["/data"],
        Environment = new Dictionary<string, string> { ["POOLER_PORT"] = "6432", ["PASSWORD"] = "secret" },
        Files = [new(PoolerName.Program, "755", 0, "")],
    };

    [Fact]
    public void Of_ASettingOverridesTheRelease_AndThePoolerGetsNoStateOrSecret()
    {
        PoolerPlan plan = PoolerPlan.Of([Offering with { Version = new(1, 0), Files = [] }, Offering], Settings("7000"))!;

        Assert.Equal((new ReleaseKey("db", new(2, 0)), "tcp/7000"), (plan.Release, $"{plan.Port}"));
        Assert.Equal(("db.pooler", "tcp/5432"), (plan.Manifest.Application, plan.Manifest.HostPorts.Single()));
        Assert.Equal(["POOLER_PORT"], plan.Manifest.Environment.Keys);
        Assert.Empty(plan.Manifest.State);
    }

    [Fact]
    public void Of_NoReleaseCanRunOneOrTheSettingIsEmpty_IsNull()
    {
        Assert.Null(PoolerPlan.Of([Offering with { Files = [] }], Settings("7000")));
        Assert.Null(PoolerPlan.Of([Offering], Settings("")));
    }

    [Theory]
    [InlineData("0")]
    [InlineData("65536")]
    [InlineData("tcp/6432")]
    public void Of_NoPortNumber_IsRefused(string port) =>
        Assert.Contains(
            port,
            Assert.Throws<RefusalException>(() => PoolerPlan.Of([Offering], Settings(port))).Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void Of_AReleaseWithItsOwnKernel_IsRefused() =>
        Assert.Contains(
            "db 2.0 has 'uml'",
            Assert
                .Throws<RefusalException>(() => PoolerPlan.Of([Offering with { Isolation = Isolation.Uml }], Settings("7000")))
                .Message,
            StringComparison.Ordinal
        );

    private static Dictionary<string, string> Settings(string port) => new() { ["POOLER_PORT"] = port, ["TOKEN"] = "secret" };
}
