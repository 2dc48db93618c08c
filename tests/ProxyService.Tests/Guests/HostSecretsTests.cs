using VersionManager.Guests.Launch;
using VersionManager.Kernel.Files;
using VersionManager.Kernel.Users;

namespace VersionManager.ProxyService.Tests.Guests;

public sealed class HostSecretsTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("vm-secrets-");

    public void Dispose() => _root.Delete(recursive: true);

    [Theory]
    [InlineData("shadow", "640", 4242, false, true)]
    [InlineData("shadow", "640", 4242, true, false)]
    [InlineData("shadow", "000", 0, false, false)]
    [InlineData("krb5.keytab", "644", 4242, false, false)]
    [InlineData("ssh/ssh_host_rsa_key", "600", 4242, true, true)]
    public void AreClosedTo_FollowsTheFilesModes(string name, string mode, uint id, bool isInGroup, bool isClosed)
    {
        string file = Path.Combine(_root.FullName, "etc", name);
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, "secret");
        File.SetUnixFileMode(file, (UnixFileMode)Convert.ToInt32(mode, 8));
        uint group = isInGroup ? FileStatus.Read(file, followsLink: false)!.Group : 4242;

        Assert.Equal(isClosed, HostSecrets.AreClosedTo(new HostUser("user", id, group, "/", [group]), _root.FullName));
    }
}
