using System.Net;
using System.Text;
using VersionManager.Contracts.Control;
using VersionManager.DataPath.Routes;
using VersionManager.ProxyService.Ports;
using VersionManager.ProxyService.Tests.Cutovers;
using VersionManager.ProxyService.Tests.Fakes;

namespace VersionManager.ProxyService.Tests.Shadows;

public sealed class ShadowRouteTests
{
    [Fact]
    public async Task Routes_DuringTheCopy_LeadTheShadowToItsSource()
    {
        await using NodeHarness node = await ShadowNode.StartAsync();
        Task copying = node.HoldPreCopy();
        await node.ShadowAsync();
        await copying;

        RouteTable routes = await node.RoutesAsync();

        Assert.Equal(Assert.Single(routes.Guests).PrivateAddress, Assert.Single(routes.Shadows).Predecessor);
    }

    [Fact]
    public async Task Routes_OfAReadyShadow_HaveItsPortsButNoSourceAndNoAnnouncement()
    {
        await using NodeHarness node = await ShadowNode.StartAsync();
        await node.ShadowAsync(release: CutoverNode.Release(CutoverNode.Two, manifest => manifest with { Ports = ["tcp/7000"] }));
        await node.UntilShadowAsync(ShadowState.Running);

        RouteTable routes = await node.RoutesAsync();

        Assert.True(Assert.Single(routes.Shadows) is { Application: "db.shadow", Ready: true, Predecessor: null });
        Assert.True(routes.Applications.Single(a => a.Name == "db.shadow") is { Maximal: null, Default: null, Marks: 0 });
        Assert.Equal("tcp/7000", Assert.Single(routes.ShadowPorts).Port.ToString());
        Assert.Empty(routes.Ports);
    }

    [Theory]
    [InlineData("10.0.0.0/8:7077", "daemons use")]
    [InlineData("10.0.0.0/8:61001", "daemons use")]
    [InlineData("10.0.0.0/8:9999", "a port of the application itself")]
    public async Task Shadow_AllowedAPortThatLeadsToRealVersions_IsRefused(string rule, string reason)
    {
        await using NodeHarness node = await ShadowNode.StartAsync();
        node.Get<PortRegistry>()
            .Register("db", CutoverNode.One.Version, Contracts.ManagedPort.Parse("tcp/9999"), PortSource.Guest);
        await node.UploadAsync(CutoverNode.Release(CutoverNode.Two));

        (HttpStatusCode status, byte[] body) = await node.SendAsync(
            "POST",
            ShadowNode.Commit,
            ShadowNode.Request($"\"allowOutbound\":[\"{rule}\"]")
        );

        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.Contains(reason, Encoding.UTF8.GetString(body), StringComparison.Ordinal);
    }
}
