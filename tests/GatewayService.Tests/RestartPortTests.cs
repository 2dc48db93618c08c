using System.Globalization;
using VersionManager.GatewayFakes;

namespace VersionManager.GatewayService.Tests;

public class RestartPortTests
{
    /// <summary>While a server is stopped, another test's socket could get an ephemeral port that it needs again.</summary>
    [Fact]
    public async Task Fixtures_ThatRestart_HaveNoEphemeralPort()
    {
        string range = await File.ReadAllTextAsync("/proc/sys/net/ipv4/ip_local_port_range");
        int firstEphemeral = int.Parse(range.Split()[0], CultureInfo.InvariantCulture);
        await using TestGateway gateway = await TestGateway.StartAsync();
        FakeVersion version = await gateway.AddAsync("1.0");

        Assert.All([gateway.Port, version.Gateway.Upstream], port => Assert.InRange(port, 1024, firstEphemeral - 1));
    }
}
