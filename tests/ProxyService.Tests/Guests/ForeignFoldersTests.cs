using VersionManager.Contracts.Control;
using VersionManager.Guests.Launch;
using VersionManager.Guests.Model;

namespace VersionManager.ProxyService.Tests.Guests;

public sealed class ForeignFoldersTests
{
    [Theory]
    [InlineData("blog", FolderKind.Shared, "/srv/uploads", false, "/srv/uploads")]
    [InlineData("blog", FolderKind.Shared, "/srv/config", true, "/srv/config")]
    [InlineData("blog", FolderKind.Disk, "/mnt/data", false, "/mnt/data/vmproxy-state/blog")]
    [InlineData("blog", FolderKind.Shared, "/etc/ssl/certs", true, null)]
    [InlineData("shop", FolderKind.Shared, "/srv/uploads", false, null)]
    public void Granted_ForTheShop_HasOnlyOtherApplicationsData(
        string owner,
        FolderKind kind,
        string path,
        bool readOnly,
        string? hidden
    ) =>
        Assert.Equal(
            hidden,
            ForeignFolders.Granted([new GrantedPath(owner, kind, path, path, readOnly, false)], "shop").SingleOrDefault()
        );
}
