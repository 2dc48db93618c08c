using VersionManager.DataPath.Usage;

namespace VersionManager.ProxyService.Tests.Routing;

public sealed class UsageTableTests
{
    [Fact]
    public void Keep_ManyDeployments_ForgetsTheOldestStoppedVersions()
    {
        var table = new UsageTable(1, TimeProvider.System);
        (string, Version) lasting = ("db", new Version(1, 0));
        table.Of(lasting.Item1, lasting.Item2);

        foreach (Version version in Enumerable.Range(1, 100).Select(major => new Version(major, 0)))
        {
            table.Of("web", version);
            table.Keep(new HashSet<(string, Version)> { lasting, ("web", version) });
        }

        Assert.Equal([1, .. Enumerable.Range(36, 65)], table.Read().Select(usage => usage.Version.Major));
    }
}
