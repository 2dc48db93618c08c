using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Fleet.Publishing;
using VersionManager.Fleet.Tests.Rollouts;

namespace VersionManager.Fleet.Tests.Deployments;

public sealed class FolderCheckTests
{
    private static readonly ReleaseManifest Site = Fleets.Web with { Shared = ["/up"] };

    // Each word is a host: a new one, or one whose older version has no folder, the daemon's own, or a granted one.
    [Theory]
    [InlineData("new", "")]
    [InlineData("new new", "FolderPerHost")]
    [InlineData("own new", "FolderPerHost")]
    [InlineData("none none", "FolderPerHost")]
    [InlineData("own own", "")]
    [InlineData("granted new", "FolderPerHost FolderMissing")]
    public void Findings_SharedFolder_AreThoseOfAHostThatGetsItsOwn(string hosts, string ids) =>
        Assert.Equal(ids, Ids(new(Site, null, Hosts(hosts))));

    [Theory]
    [InlineData("new new", "")]
    [InlineData("granted new", "FolderMissing")]
    [InlineData("granted none", "")]
    [InlineData("own", "FolderDropped")]
    public void Findings_ReleaseWithoutFolders_AreThoseOfFilesThatItLacks(string hosts, string ids) =>
        Assert.Equal(ids, Ids(new(Fleets.Web, null, Hosts(hosts))));

    [Theory]
    [InlineData(true, "")]
    [InlineData(false, "FolderPerHost")]
    public void Findings_FolderOfTheFile_DependOnItsFileSystem(bool isCommon, string ids)
    {
        var check = new FolderCheck(Site, new Dictionary<string, string> { ["/up"] = "/mnt/up" }, Hosts("granted new"));

        Assert.Equal(ids, Ids(check, isCommon ? ["/up"] : []));
    }

    private static string Ids(FolderCheck check, string[]? common = null) =>
        string.Join(' ', check.Findings(common ?? []).Select(finding => finding.Id));

    private static HostFolders[] Hosts(string kinds) => [.. kinds.Split(' ').Select(Host)];

    private static HostFolders Host(string kind, int index)
    {
        var folder = new FolderInfo("web", FolderKind.Shared, "/mnt/up", IsGranted: kind == "granted")
        {
            GuestPath = "/up",
            HasFiles = true,
            IsActive = true,
        };
        return new(
            $"n{index}",
            IsTarget: true,
            kind is "own" or "granted" ? [folder] : [],
            kind == "new" ? [] : [Fleets.Known(Fleets.Old) with { IsDefault = true }]
        );
    }
}
