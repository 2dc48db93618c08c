using VersionManager.Fleet.Install;

namespace VersionManager.Fleet.Tests.Install;

public sealed class ServiceUnitTests
{
    private const string GuestsUnit = "vmproxy-guests.service";

    [Theory]
    [InlineData(252, false)]
    [InlineData(254, true)]
    public void Text_OfAnySystemd_NeverGivesUp(int systemd, bool grows)
    {
        string[] lines = ServiceUnit.Text(["/usr/local/bin/vmproxy", "serve"], GuestsUnit, systemd).Split('\n');
        int service = Array.IndexOf(lines, "[Service]");
        Assert.InRange(Array.IndexOf(lines, "StartLimitIntervalSec=0"), 0, service);
        Assert.Contains("Restart=always", lines);
        Assert.Contains("KillMode=process", lines);
        Assert.Equal(grows, lines.Contains("RestartMaxDelaySec=10"));
    }

    [Fact]
    public void DebianPackage_HasTheSameUnit() =>
        Assert.Equal(
            ServiceUnit.Text([PackagedPrograms.DaemonPath, "serve"], GuestsUnit, systemd: 0),
            File.ReadAllText(Checkout.PathOf("scripts/build/debian/vmproxy.service"))
        );

    [Fact]
    public void DebianPackage_HasTheSameUnitForGuests() =>
        Assert.Equal(
            ServiceUnit.GuestsText([PackagedPrograms.DaemonPath, "stop-guests"]),
            File.ReadAllText(Checkout.PathOf("scripts/build/debian/" + GuestsUnit))
        );

    [Theory]
    [InlineData("/bin/vmproxy", "/var/lib", "/bin/vmproxy /var/lib serve")]
    [InlineData("/a b/%n", "/'\"$x\\", """ "/a b/%%n" "/'\"$$x\\" serve""")]
    [InlineData("/it's", ";", """/bin/sh -c "exec \"$$@\"" sh "/it's" ";" serve""")]
    public void Text_SpecialCharacters_AreQuotedForSystemd(string program, string argument, string expected) =>
        Assert.Contains(
            "ExecStart=" + expected.Trim(),
            ServiceUnit.Text([program, argument, "serve"], GuestsUnit, 252).Split('\n')
        );
}
