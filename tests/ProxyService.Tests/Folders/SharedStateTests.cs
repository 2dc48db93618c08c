using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Folders;
using VersionManager.ProxyService.Tests.Fakes;

namespace VersionManager.ProxyService.Tests.Folders;

public sealed class SharedStateTests
{
    private static readonly TestRelease Own = Site("1.0", manifest => manifest with { State = ["/up"] });
    private static readonly TestRelease Sharing = Site("2.0", manifest => manifest with { Shared = ["/up"] });

    [Fact]
    public async Task Boot_AfterAVersionWithItsOwnState_TakesOverItsFiles()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunAsync(Own);
        string state = Directory.CreateDirectory(node.Data.StorageOf(Own.Key).Location(0)).FullName;
        File.WriteAllText(state + "/photo", "data");

        await node.RunAsync(Sharing);

        GrantedPath grant = Assert.Single(node.Get<GrantStore>().All);
        Assert.Equal(grant.HostPath, node.Data.StorageOf(Own.Key).Location(0));
        node.Data.StorageOf(Own.Key).Delete();
        Assert.Equal("data", File.ReadAllText(grant.HostPath + "/photo"));
    }

    [Fact]
    public async Task Boot_WithAGrantAtThePath_UsesThat()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        string named = Path.Combine(node.Root, "missing/uploads");
        node.Get<FolderGrants>().Grant("site", new(FolderKind.Shared, named, "/up") { Create = true });

        await node.RunAsync(Sharing);

        Assert.Equal(named, Assert.Single(node.Get<GrantStore>().All).HostPath);
    }

    [Fact]
    public async Task Boot_WithADisk_PutsTheFolderThere()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        string disk = Directory.CreateDirectory(Path.Combine(node.Root, "disk")).FullName;
        node.Get<FolderGrants>().Grant("site", new(FolderKind.Disk, disk));

        await node.RunAsync(Sharing);

        Assert.Contains(node.Get<GrantStore>().All, grant => grant.HostPath == $"{disk}/vmproxy-state/site/shared/up");
    }

    [Theory]
    [InlineData("/mnt/my files/up", "/mnt/my files")]
    [InlineData("/mnt/disk/up", null)]
    [InlineData("/mnt/old/up", null)]
    [InlineData("/srv/up", null)]
    public void FindUnmounted_NamesAnEmptyMountPointAboveThePath(string path, string? expected)
    {
        string[] fstab =
        [
            "",
            "#/dev/old /mnt/old ext4",
            "/dev/a / ext4",
            "/dev/b /mnt/disk ext4",
            "nas:/up\t/mnt/my\\040files/  nfs",
        ];

        Assert.Equal(expected, HostPaths.FindUnmounted(path, fstab, point => point == "/mnt/disk"));
    }

    private static TestRelease Site(string version, Func<ReleaseManifest, ReleaseManifest> change) =>
        TestRelease.Of("site", version, manifest => change(manifest with { Strategy = ReleaseStrategy.Single }));
}
