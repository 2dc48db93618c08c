using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Cli;
using VersionManager.ProxyService.Tests.Fakes;

namespace VersionManager.ProxyService.Tests.Cli;

public sealed class StatusTests
{
    [Fact]
    public async Task Status_OfPortsThatFollowEachOther_ShowsThemAsARange()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        foreach (string port in new[] { "udp/49154", "tcp/7000", "udp/49152", "udp/49153", "udp/49160" })
            node.Ports.Register("router", version: null, ManagedPort.Parse(port), PortSource.Operator);
        using var client = new ControlClient(node.Socket);
        using var output = new StringWriter();

        await StatusText.WriteAsync(client, output, NodeHarness.Cancellation);

        Assert.Contains(
            "  ports of router: tcp/7000 udp/49152-49154 udp/49160" + Environment.NewLine,
            output.ToString(),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Describe_StaleVersion_ShowsRoleAndLabel()
    {
        var version = new AppVersionInfo("db", new(1, 0), AppVersionState.Running, false, false, null, null, 0, default, null);
        Assert.Equal("db 1.0 running stale (rc1)", StatusText.Describe(version with { Role = TrafficRole.Stale, Label = "rc1" }));
    }

    [Fact]
    public void Describe_UpgradeWithoutARunningStep_HasNoStraySpace()
    {
        var upgrade = new UpgradeInfo("db", new(2, 0), UpgradeState.Failed, null, 1, default, null, null, 0, 0, [], "why");
        Assert.Equal("upgrade to db 2.0: failed, attempt 1: why", StatusText.Describe(upgrade));
    }
}
