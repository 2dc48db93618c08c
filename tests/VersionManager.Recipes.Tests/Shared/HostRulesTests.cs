using VersionManager.Recipes.Hosts;

namespace VersionManager.Recipes.Tests;

public sealed class HostRulesTests
{
    private const string InNode = "/var/lib/vmproxy/guests/db/2.0/state/0";

    [Theory]
    [InlineData("/var/lib/db-2.0+a@b_c", "")]
    [InlineData("/", "SpecialPath")]
    [InlineData("data", "SpecialPath")]
    [InlineData("/my data", "SpecialPath")]
    [InlineData("/data\n", "SpecialPath")]
    public void Plain_RefusesWhatNeedsQuoting(string path, string ids) => Assert.Equal(ids, HostRules.Plain(path).Ids());

    [Theory]
    [InlineData("/", "")]
    [InlineData("/srv", "OtherDisk")]
    public void DataDisk_WarnsOfAnotherMount(string mount, string ids) =>
        Assert.Equal(ids, new DataDisk(mount, "/").Check("db").Ids());

    [Fact]
    public void DataDisk_ApplicationHasADisk_DoesNotWarn() => Assert.Empty(new DataDisk("/srv", "/", "/srv/later").Check("db"));

    [Theory]
    [InlineData("postgresql-17 mariadb-backup", "")]
    [InlineData("postgresql-17 postgresql-17-postgis-3", "HostLacksServerPackages")]
    [InlineData("valkey-server", "HostLacksServerPackages")]
    [InlineData("postgresql-17 tzdata-legacy", "HostLacksPackages")]
    public void ReleasePackages_MustBeOnTheHost(string packages, string ids) =>
        Assert.Equal(ids, new ReleasePackages(packages.Split(' '), ["postgresql-17"]).Check().Ids());

    [Theory]
    [InlineData("redis-server", false, false)]
    [InlineData("redis-server", true, true)]
    [InlineData("docker-proxy", false, true)]
    [InlineData("conmon", false, true)]
    public void Container_IsRecognized(string program, bool hasOwnProcessIds, bool expected) =>
        Assert.Equal(expected, ServerSearch.IsContainer(program, hasOwnProcessIds));

    [Fact]
    public void Search_NeedsOneServerOfTheHost()
    {
        var process = new HostProcess(9, "/bin/server", false, "/", [], [], new("db", "db"), null);

        Assert.Equal("", new ServerSearch(true, null, "1", [process]).Check().Ids());
        Assert.Equal("SecondServerOnPort", new ServerSearch(true, null, "1", [process, process]).Check().Ids());
        Assert.Equal("ServerInContainer", new ServerSearch(true, null, "1", [], IsInContainer: true).Check().Ids());
    }

    [Fact]
    public void Search_FindsTheListenerOfAPort()
    {
        using var listener = new System.Net.Sockets.TcpListener(System.Net.IPAddress.Loopback, 0);
        listener.Start();

        Assert.Equal(
            Environment.ProcessId,
            ServerSearch.Observe(null, $"{((System.Net.IPEndPoint)listener.LocalEndpoint).Port}").Process?.Id
        );
    }

    [Fact]
    public void DataDisk_AdvisesAWholeCommand() =>
        Assert.Contains("Set-AppFolder db Disk PATH", Assert.Single(new DataDisk("/srv", "/").Check("db")).Message);

    [Theory]
    [InlineData("0770", "SocketLosesUsers")]
    [InlineData("0777", null)]
    [InlineData("0700", null)]
    public void SocketFolder_ThatPassesOnAccess_WarnsIfTheGroupDecides(string mode, string? id) =>
        Assert.Equal(
            id,
            new SocketFolder("/run/web", true) { PassesOnAccess = true }
                .Check(mode)
                .SingleOrDefault()
                ?.Id
        );

    [Fact]
    public void PeerUsers_ThatAreListedOrUnknown_AreNotWarnedOf()
    {
        Assert.Empty(PeerUsers.FindUnlisted(["root", "0", "--help", "$(exit 1)", ""]));
        Assert.Equal("PeerUserUnknown", Assert.Single(PeerUsers.Check(["app"])).Id);
    }

    [Theory]
    [InlineData(false, "0777", "SocketGuardedByFolder")]
    [InlineData(false, "0775", "")]
    [InlineData(true, "777", "")]
    public void SocketFolder_RefusesIfOnlyItsModeProtects(bool isOpen, string mode, string ids) =>
        Assert.Equal(ids, new SocketFolder("/run/db", isOpen).Check(mode).Ids());

    [Theory]
    [InlineData("/srv/vmproxy-state/db/2.0/0", true, "/srv/db-2.0")]
    [InlineData("/srv/own", true, "/srv/own")]
    [InlineData(InNode, false, "/var/lib/db-2.0")]
    public void ExportFolder_StaysOnItsDisk(string state, bool isWritable, string target) =>
        Assert.Equal(target, ExportFolder.Choose(state, "db-2.0", isWritable, "/var/lib"));

    [Theory]
    [InlineData("/", true, "")]
    [InlineData("/", false, "UnreachableData")]
    [InlineData("/var/lib/vmproxy", true, "ImmovableData")]
    public void ExportFolder_RefusesWhatCannotMove(string mount, bool isReachable, string ids) =>
        Assert.Equal(ids, new ExportFolder(InNode, mount, "/var/lib/db", isReachable).Check(new("db", "db")).Ids());

    [Theory]
    [InlineData("10.0.0.1 ::1", "PortOpensAtLoopback")]
    [InlineData("10.0.0.1 127.0.0.1", "")]
    public void WidenedPort_ThatLoopbackCouldNotReach_IsNamed(string addresses, string ids) =>
        Assert.Equal(ids, HostRules.CheckWidened(1, addresses.Split(' ')).Ids());

    [Fact]
    public void Listener_ReadsBothFamiliesAndUnixSockets()
    {
        string output = Recorded.Text("Shared/ss.txt");
        ILookup<string, int> holders = new long[] { 11, 12, 13, 14, 4294967294 }.ToLookup(
            inode => $"{inode}",
            inode => (int)(inode % 100)
        );

        Assert.Equal(
            [("/tmp/a b.sock", 0, 94, false), ("127.0.0.1", 25432, 11, false), ("*", 25433, 13, true), ("::1", 25434, 12, false)],
            from format in new[] { Listener.TcpSocket(), Listener.UnixSocket() }
            from listener in Listener.Parse(format, output, holders)
            orderby listener.Port
            select (listener.Address, listener.Port, listener.Process, listener.Serves("10.0.0.1"))
        );
    }
}
