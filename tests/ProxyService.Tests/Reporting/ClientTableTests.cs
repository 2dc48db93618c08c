using System.Net;
using Microsoft.Extensions.Time.Testing;
using VersionManager.Contracts;
using VersionManager.DataPath;
using VersionManager.ProxyService.Reporting;

namespace VersionManager.ProxyService.Tests.Reporting;

public sealed class ClientTableTests
{
    [Fact]
    public void Read_AfterManyDeployments_KeepsOnlyTheLatestVersions()
    {
        const int Kept = 2 * PrivateAddress.MaximalSlot;
        (var router, var clock) = (new OneClient(), new FakeTimeProvider());
        using var table = new ClientTable(router, clock);

        for (router.Major = 1; router.Major < Kept + 10; router.Major++)
            clock.Advance(TimeSpan.FromMinutes(1));
        clock.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(Enumerable.Range(11, Kept), table.Read().Keys.Select(key => key.Version.Major).Order());
    }

    private sealed class OneClient : IRouterUsage
    {
        public int Major { get; set; }

        public RouterSnapshot Snapshot() => throw new NotSupportedException();

        public IReadOnlyList<ClientFlows> Clients() => [new("web", new Version(Major, 0), IPAddress.Parse("10.0.0.7"), 1)];
    }
}
