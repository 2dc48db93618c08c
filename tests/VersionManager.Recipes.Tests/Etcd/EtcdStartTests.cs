using System.Net;
using System.Net.Sockets;
using System.Text;
using VersionManager.Recipes.Etcd.Configuration;
using VersionManager.Recipes.Etcd.Instance;
using VersionManager.Recipes.Etcd.Servers;
using VersionManager.Recipes.Hooks;

namespace VersionManager.Recipes.Tests;

public sealed class EtcdStartTests : IDisposable
{
    private const string Help = "  --peer-cert-file ''\n    Path to the certificate.\n\t--bcrypt-cost 10\n";
    private readonly string _folder = Directory.CreateTempSubdirectory("vmrecipe-").FullName;

    private Hook Hook =>
        new(new Dictionary<string, string> { ["VM_PATH"] = _folder, ["VM_ADDRESS"] = "192.0.2.1" }, TextWriter.Null);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("ascii")]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public void FindMembers_InAHostsFile_AcceptsItsEncoding(string encoding)
    {
        File.WriteAllText($"{_folder}/hosts", "192.0.2.2 # second\r\n\r\n 192.0.2.1", Encoding.GetEncoding(encoding));

        Assert.Equal(["192.0.2.1", "192.0.2.2"], Launcher.FindMembers(Options.OfStart(Hook, Help, [])).Addresses);
    }

    [Theory]
    [InlineData("", "http://192.0.2.1:2380")]
    [InlineData("peer.crt", "https://localhost:2380")]
    public void FindMembers_ByName_KeepsTheNameOnlyWithTls(string certificate, string url)
    {
        Hook hook = Hook.With("ETCD_MEMBERS", "localhost").With("ETCD_PEER_CERT_FILE", certificate);

        Assert.Equal(url, Launcher.FindMembers(Options.OfStart(hook, Help, [])).OwnUrl);
    }

    [Fact]
    public void RequireOpen_PortThatDropsConnections_FailsAfterItsTimeout()
    {
        // Linux drops the requests beyond a full backlog.
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start(0);
        Hook hook = Hook.With("ETCD_CLIENT_PORT", $"{((IPEndPoint)listener.LocalEndpoint).Port}");
        using var port = new Port(Options.OfStart(hook, Help, []), "127.0.0.1", isPeer: false);
        port.RequireOpen(TimeSpan.FromSeconds(30));

        AssertRefused("did not respond in time", () => port.RequireOpen(TimeSpan.FromMilliseconds(100)));
    }

    [Fact]
    public void Start_WithoutMembersOrASupportedProgram_NamesTheCause()
    {
        AssertRefused("NoMembers", () => Launcher.FindMembers(Options.OfStart(Hook, Help, [])));
        AssertRefused("ETCD_BIN", () => new Programs(Hook.With("ETCD_BIN", _folder)).Etcd.With());
        AssertRefused("NoStateFolder", () => Options.OfHook(Hook));
        AssertRefused("NotAMember", () => _ = new Membership(Options.OfStart(Hook, Help, []), ["192.0.2.2"]).OwnUrl);
        Assert.Equal("UnsupportedVersion", Programs.CheckVersion("3.6.0").Ids());
    }

    [Theory]
    [InlineData("auto-tls", "true", "AutoTls")]
    [InlineData("auto-tls", "false", "")]
    [InlineData("wal-dir", "/wal", "ReservedOption")]
    [InlineData("host-whitelist", "example.org", "LocalhostNotListed")]
    [InlineData("listen-peer-urls", "http://127.0.0.1:2380", "UnsupportedListener")]
    [InlineData("listen-peer-urls", "http://0.0.0.0:2380", "")]
    public void DecideOptions_AsAFlagOrVariable_NamesTheCause(string flag, string value, string cause)
    {
        string[] flags = [$"--{flag}", value];
        Hook hook = Hook.With(Settings.VariableOf(flag), value);

        Assert.Equal(cause, StartChecks.DecideOptions(Options.OfStart(Hook, Help, flags), flags).Ids());
        Assert.Equal(cause, StartChecks.DecideOptions(Options.OfStart(hook, Help, []), []).Ids());
    }

    [Theory]
    [InlineData("VM_LOOPBACK_CLIENTS", "1", "")]
    [InlineData("ETCD_LISTEN_CLIENT_URLS", "http://0.0.0.0:2379", "")]
    [InlineData("ETCD_MEMBERS", "192.0.2.1", "NoClientReaches")]
    public void DecideClients_LocalByDefault_NeedsLoopbackClients(string name, string value, string cause) =>
        Assert.Equal(cause, StartChecks.DecideClients(Options.OfStart(Hook.With(name, value), Help, [])).Ids());

    [Fact]
    public void DecideOptions_LocalClientPort_IsAcceptedOnlyAsAVariable()
    {
        Hook hook = Hook.With("VM_LOOPBACK_CLIENTS", "1").With("ETCD_LISTEN_CLIENT_URLS", "http://127.0.0.1:2379");
        var options = Options.OfStart(hook, Help, []);

        Assert.Empty(StartChecks.DecideOptions(options, []));
        Assert.Equal("ReservedOption", StartChecks.DecideOptions(options, ["--listen-client-urls=http://127.0.0.1:2379"]).Ids());
    }

    [Theory]
    [InlineData("/state", "")]
    [InlineData("/second/data", "")]
    [InlineData("/state2/data", "OutsideStateFolders")]
    public void DecidePath_OfALink_NeedsATargetInAStateFolder(string real, string ids) =>
        Assert.Equal(ids, StartChecks.DecidePath("/state/data", real, ["/state", "/second"]).Ids());

    [Theory]
    [InlineData(null, "")]
    [InlineData("/app/backup", "IgnoredData")]
    public void DecideEmptyStart_BesideADatabase_IsRefused(string? database, string ids) =>
        Assert.Equal(ids, StartChecks.DecideEmptyStart(database, "/state/data").Ids());

    [Theory]
    [InlineData(true, true, "TwoDataDirectories")]
    [InlineData(false, true, "")]
    public void DecideLayout_WithTwoMembers_IsRefused(bool hasMember, bool hasNestedMember, string ids) =>
        Assert.Equal(ids, StartChecks.DecideLayout(hasMember, hasNestedMember, "/state").Ids());

    [Theory]
    [InlineData("", "3.4.23", "/a", "")]
    [InlineData("", "3.4.12", "/a", "/data")]
    [InlineData("member/wal", "3.4.12", "/a", "")]
    [InlineData("data/member/wal", "3.4.23", "/a", "")]
    [InlineData("data/member/wal imported", "3.4.23", "/a", "")]
    [InlineData("data/member/wal imported", "3.4.23", "/a:/b", "/data")]
    [InlineData("data/member/wal previous", "3.4.23", "/a", "/data")]
    [InlineData("previous/member/wal", "3.4.23", "/a", "/data")]
    [InlineData("previous/wal imported", "3.4.23", "/a", "")]
    public void ArrangeLayout_AfterARestoreOrCrash_UsesTheFolderThatHasTheLog(
        string entries,
        string version,
        string folders,
        string data
    )
    {
        var state = new StateFolder(_folder);
        foreach (string entry in entries.Split(' '))
            Directory.CreateDirectory(state[entry]);

        state.ArrangeLayout(StartChecks.MayUseStateFolder(version, folders));
        state.Recover();

        Assert.Equal((_folder + data, entries != ""), (state.Data, Directory.Exists($"{state.Data}/member/wal")));
    }

    private static void AssertRefused(string cause, Action action) =>
        Assert.Contains(cause, Assert.Throws<HookException>(action).Message);
}
