using VersionManager.Contracts.Releases;

namespace VersionManager.Contracts.Tests.Releases;

public sealed class ProcessFieldsTests
{
    private static readonly ReleaseManifest Plain = new()
    {
        Application = "app",
        Version = new Version(1, 0),
        Start = ["/bin/app"],
    };

    [Fact]
    public void Write_ThenRead_KeepsTheFields()
    {
        ReleaseManifest read = ReleaseManifestReader.Read(
            ReleaseManifestWriter.Write(Plain with { Cpus = 0.25, StopSignal = "SIGQUIT", User = "1:2" })
        );
        Assert.Equal((0.25, "SIGQUIT", "1:2"), (read.Cpus, read.StopSignal, read.User));
    }

    [Theory]
    [InlineData(0, Isolation.Namespace, "from 0.01 to 1024")]
    [InlineData(1025, Isolation.Namespace, "from 0.01 to 1024")]
    [InlineData(double.NaN, Isolation.Namespace, "from 0.01 to 1024")]
    [InlineData(1, Isolation.Uml, "needs the isolation 'namespace'")]
    public void Find_CpusThatCannotBeEnforced_IsAFault(double cpus, Isolation isolation, string said) =>
        Assert.Contains(
            said,
            Assert.Single(ReleaseChecks.Find(Plain with { Cpus = cpus, Isolation = isolation })).Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("SIGWINCH", 28)]
    [InlineData("quit", 3)]
    [InlineData("9", 9)]
    [InlineData("SIGRTMIN+3", 37)]
    [InlineData("RTMAX-1", 63)]
    [InlineData("RTMAX-40", null)]
    [InlineData("0", null)]
    [InlineData("65", null)]
    [InlineData("", null)]
    public void Parse_ASignal_GivesItsNumber(string text, int? number) => Assert.Equal(number, LinuxSignal.Parse(text));

    [Theory]
    [InlineData("4294967295")]
    [InlineData("1:4294967295")]
    [InlineData("4294967296")]
    [InlineData("broken")]
    [InlineData("1:unknown")]
    public void Find_AnInvalidUser_NeverFallsBackToRoot(string user) =>
        Assert.Null(GuestAccount.Find(user, ["broken:x:::::"], []));
}
