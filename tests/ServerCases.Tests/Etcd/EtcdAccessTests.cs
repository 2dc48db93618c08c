using VersionManager.TestNetwork;

namespace VersionManager.ServerCases.Etcd;

/// <summary>A switch must not weaken access or durability unless the release says so.</summary>
public sealed class EtcdAccessTests : IAsyncDisposable
{
    private const string Certificates =
        "--cert-file=peer-10.99.0.1.crt --key-file=peer-10.99.0.1.key "
        + "--peer-cert-file=peer-10.99.0.1.crt --peer-key-file=peer-10.99.0.1.key";
    private const string RequiredCertificates =
        $"{Certificates} --trusted-ca-file=ca.crt --client-cert-auth --peer-trusted-ca-file=ca.crt --peer-client-cert-auth";

    private static readonly Lazy<Dictionary<string, string>> TlsFiles = new(MakeCertificates);

    private readonly Application _application = new();

    private static Release Strict =>
        Etcdctl
            .Release("1.0")
            .WithVariable("ETCD_HOST_WHITELIST", "localhost")
            .WithVariable("ETCD_BCRYPT_COST", "12")
            .WithVariable("ETCD_MAX_TXN_OPS", "512");

    private static Release Relaxed =>
        Etcdctl
            .Release("2.0")
            .WithVariable("ETCD_HOST_WHITELIST", "*")
            .WithVariable("ETCD_BCRYPT_COST", "4")
            .WithVariable("ETCD_UNSAFE_NO_FSYNC", "true")
            .WithVariable("ETCD_CORS", "http://a:80")
            .WithVariable("ETCD_PRIVATE", "not-a-flag");

    [Fact]
    public async Task Check_OfAReleaseThatDropsAccessRules_RefusesOnlyThose()
    {
        await _application.StartAsync(Strict, Etcdctl.Release("2.0"));

        string refusal = await _application.RefusalAsync("2.0");

        Assert.Matches("would weaken access.*ETCD_HOST_WHITELIST.*ETCD_BCRYPT_COST", refusal);
        Assert.DoesNotMatch("MAX_TXN_OPS", refusal);
    }

    [Fact]
    public async Task Switch_ToStatedDifferences_ListsThemAndRefusesTheWayBackAsAnnounced()
    {
        await _application.StartAsync(Strict, Relaxed);
        _application.Settings["ACCEPT_FINDINGS"] = "NoRollback";

        string plan = (await _application.SwitchAsync("2.0"))["check"].Text;

        Assert.Matches("--max-txn-ops is '512' in version 1.0 and '128' in version 2.0", plan);
        Assert.Matches("--unsafe-no-fsync is 'false' in version 1.0 and 'true'", plan);
        Assert.Matches("way back will be refused.*--cors", plan);
        Assert.DoesNotMatch("not-a-flag", plan);
        Assert.Matches("would weaken access.*ETCD_CORS", await _application.RefusalAsync("1.0"));
    }

    [Fact]
    public async Task Check_WithAuthentication_NamesEachObstacleInTurn()
    {
        const string Password = "a \"b\": $(c) \\\u00e4 ";
        await _application.StartAsync(
            Etcdctl.Release("1.0").WithVariable("ETCD_BCRYPT_COST", "4"),
            Etcdctl.Release("2.0").WithVariable("ETCD_QUOTA_BACKEND_BYTES", "4096")
        );
        await _application.Active.EtcdctlAsync("user", "add", $"root:{Password}");
        await _application.Active.EtcdctlAsync("auth", "enable");

        Assert.Matches("NoRootPassword", await _application.RefusalAsync("2.0"));
        _application.Settings["ETCD_ROOT_PASSWORD"] = "not-the-right-one";
        Assert.Matches("LoginFails", await _application.RefusalAsync("2.0"));
        _application.Settings["ETCD_ROOT_PASSWORD"] = Password;
        Assert.Matches("SimpleTokens.*OverQuota", await _application.RefusalAsync("2.0"));
    }

    [Fact]
    public async Task Start_WithTheRootPassword_KeepsItOutOfTheLog()
    {
        _application.Settings["ETCD_ROOT_PASSWORD"] = "correct-horse";
        Guest guest = await _application.StartAsync(Etcdctl.Release("1.0").WithVariable("ETCD_PRIVATE", "logged"));

        await Wait.UntilAsync(() => guest.Log.Contains("serving insecure client requests", StringComparison.Ordinal));

        Assert.Matches("ETCD_PRIVATE=logged", guest.Log);
        Assert.DoesNotMatch("ETCD_ROOT_PASSWORD|correct-horse", guest.Log);
    }

    [Theory]
    [InlineData("", "must both use TLS for clients")]
    [InlineData(Certificates, "would weaken access.*ETCD_CLIENT_CERT_AUTH.*ETCD_PEER_CLIENT_CERT_AUTH")]
    public async Task Check_OfAReleaseThatDropsTlsFlags_RefusesIt(string flags, string reason)
    {
        await _application.StartAsync(WithFlags("1.0", RequiredCertificates), WithFlags("2.0", flags));

        Assert.Matches(reason, await _application.RefusalAsync("2.0"));
    }

    [Fact]
    public async Task Switch_WithCertificatesInTheReleases_KeepsTheData()
    {
        string[] login = ["--endpoints=https://10.99.0.1:2379", "--cacert=ca.crt", "--cert=root.crt", "--key=root.key"];
        _application.Settings["ETCD_LISTEN_CLIENT_URLS"] = "https://0.0.0.0:2379";
        await _application.StartAsync(WithFlags("1.0", RequiredCertificates), WithFlags("2.0", RequiredCertificates));
        await _application.Active.EtcdctlAsync(["put", "key", "secured", .. login]);

        await _application.SwitchAsync("2.0");

        Assert.Equal("secured", await _application.Active.GetAsync("key", login));
    }

    public ValueTask DisposeAsync() => _application.DisposeAsync();

    private static Release WithFlags(string version, string flags) =>
        Etcdctl.Release(version) with
        {
            Start = ["recipe/start.sh", .. flags.Split(' ', StringSplitOptions.RemoveEmptyEntries)],
            Files = [.. TlsFiles.Value],
        };

    private static Dictionary<string, string> MakeCertificates()
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("etcd-tls-");
        try
        {
            Tool.Run(Checkout.PathOf("scripts/cutover/etcd/make-certificates.sh"), folder.FullName, "10.99.0.1");
            return folder.GetFiles().ToDictionary(file => file.Name, file => File.ReadAllText(file.FullName));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
