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
        AssertRefused("ETCD_MEMBERS", () => Launcher.FindMembers(Options.OfStart(Hook, Help, [])));
        AssertRefused("ETCD_BIN", () => new Programs(Hook.With("ETCD_BIN", _folder)).ReadVersion());
        AssertRefused("etcd 3.6.0", () => Programs.RequireSupported("3.6.0"));
    }

    [Theory]
    [InlineData("auto-tls", "true", "certificate files")]
    [InlineData("wal-dir", "/wal", "--wal-dir")]
    [InlineData("host-whitelist", "example.org", "localhost")]
    [InlineData("listen-peer-urls", "http://127.0.0.1:2380", "-LoopbackClients")]
    public void RequireOptions_AsAFlagOrVariable_NamesTheCause(string flag, string value, string cause)
    {
        string[] flags = [$"--{flag}", value];
        Hook hook = Hook.With(Settings.VariableOf(flag), value);

        AssertRefused(cause, () => StartChecks.RequireOptions(Options.OfStart(Hook, Help, flags), flags));
        AssertRefused(cause, () => StartChecks.RequireOptions(Options.OfStart(hook, Help, []), []));
    }

    [Theory]
    [InlineData("client-cert-auth", "false", "1")]
    [InlineData("peer-cert-allowed-cn", "", "etcd")]
    [InlineData("client-crl-file", "", "/revoked")]
    [InlineData("auth-token-ttl", "300", "60")]
    [InlineData("enable-v2", "true", "False")]
    [InlineData("experimental-corrupt-check-time", "0s", "5m")]
    public void Comparison_OfADroppedProtection_RefusesItUnlessStated(string flag, string standard, string strict)
    {
        Hook hook = Hook.With("VM_MIGRATE_FROM", "1.0").With("VM_MIGRATE_TO", "2.0");
        Settings With(params string[] flags) => Settings.FromHelp($"  --{flag} '{standard}'").AddFlags(flags);

        AssertRefused(Settings.VariableOf(flag), () => SettingsComparison.Run(hook, With($"--{flag}", strict), With()));
        SettingsComparison.Run(hook, With($"--{flag}", strict), With($"--{flag}={standard}"));
    }

    private static void AssertRefused(string cause, Action action) =>
        Assert.Contains(cause, Assert.Throws<HookException>(action).Message);
}
