using VersionManager.Contracts.Control;
using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Tests;

public sealed class CertificateFileTests
{
    private static readonly HostPlan Plan = new() { Folders = [new(FolderKind.State, "/srv/db/data")] };

    [Theory]
    [InlineData("/etc/ssl/private", true, "")]
    [InlineData("/srv/tls", true, "/srv/tls")]
    [InlineData("/etc/redis /srv/tls", true, "/srv/tls")]
    [InlineData("/srv/tls/live /srv/tls/archive", true, "/srv/tls/live /srv/tls/archive")]
    public void AddTo_SharesEachFolderOutsideEtcOnce(string folders, bool isSafe, string shared)
    {
        var file = new CertificateFile("/a.pem", folders.Split(' '), isSafe);

        HostPlan plan = file.AddTo(file.AddTo(Plan));

        Assert.Equal(shared, string.Join(' ', plan.Folders!.Where(grant => grant.ReadOnly).Select(grant => grant.HostPath)));
        Assert.Empty(plan.Warnings ?? []);
    }

    [Fact]
    public void AddTo_FolderThatTheUnitMayWrite_StaysWritable() =>
        Assert.Equal(
            [Plan.Folders![0], new(FolderKind.Shared, "/srv/tls")],
            new UnitFolder("/srv/tls", true).AddTo(new CertificateFile("/a.pem", ["/srv/tls"], true).AddTo(Plan), "db").Folders
        );

    [Theory]
    [InlineData("/srv/tls", false)]
    [InlineData("/srv/db", true)]
    [InlineData("/srv/db/data/tls", true)]
    [InlineData("/opt", true)]
    [InlineData("/var/lib", true)]
    [InlineData("/run/secrets", true)]
    public void AddTo_FolderThatCannotBeShared_Warns(string folder, bool isSafe)
    {
        HostPlan plan = new CertificateFile("/a.pem", [folder], isSafe).AddTo(Plan);

        Assert.Equal(Plan.Folders, plan.Folders);
        Assert.Contains("CertificateRenewal", Assert.Single(plan.Warnings!), StringComparison.Ordinal);
    }
}
