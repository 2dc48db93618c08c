using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Redis.Instance;
using VersionManager.Recipes.Redis.Servers;
using static VersionManager.Recipes.Tests.RedisCases;

namespace VersionManager.Recipes.Tests;

public sealed class RedisStartTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory().FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("valkey.conf", "", "TwoConfigFiles")]
    [InlineData("redis.1.conf", "", "NoStateFolder")]
    [InlineData("redis.conf", "port 0", "NoPort")]
    [InlineData("redis.conf", "# Lines end with CR.\rrequirepass a\ruser default on nopass", "PasswordWithNopass")]
    [InlineData("control/handed-over", "/proc/self/stat", "HostConfigChanged")]
    [InlineData("other.rdb", "data", "MisnamedData")]
    [InlineData("redis.conf", "", "NoProgram")]
    public void Start_IsRefused(string file, string text, string id)
    {
        Directory.CreateDirectory($"{_folder}/control");
        File.WriteAllText($"{_folder}/redis.conf", "");
        File.WriteAllText($"{_folder}/{file}", text);
        File.SetLastWriteTimeUtc($"{_folder}/{file}", DateTime.UnixEpoch);

        HookException error = Assert.Throws<HookException>(() =>
        {
            Options options = Options.OfAllServers(HookOf($"VM_PATH={_folder}", $"VM_STATE={_folder}"))[0];
            new DataImport(options, isFirstStart: true).Run();
            new DeclaredUsers(options).Write();
            return options.Program;
        });

        Assert.EndsWith($"[{id}]", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Data_IsNeverIgnored()
    {
        var data = new AddedData(["rdb", "aof"], "rdb", "aof", "logs", true, false, true, false);
        Expect<AddedData>(
            facts => facts.FindConflict() is { } found ? [found] : [],
            ("", data),
            ("", data with { Added = [] }),
            ("", data with { StartsFromLog = false }),
            ("", data with { Added = ["manifest"], HasManifest = true }),
            ("AofIgnored", data with { Added = ["aof"], StartsFromLog = false }),
            ("SnapshotIgnored", data with { Added = ["rdb"] }),
            ("SnapshotIgnored", data with { IsModeKnown = false }),
            ("OldAofIgnored", data with { HasManifest = true }),
            ("AofWithScripts", data with { HasScripts = true })
        );
        var empty = new EmptyStart("/state", null, true, false, false, "/dir", false, false);
        Expect(
            facts => facts.Check(),
            ("", empty),
            ("", empty with { OtherFile = "a.rdb", IsFirst = false }),
            ("MisnamedData", empty with { OtherFile = "a.rdb", IsFirst = false, StartsFromLog = true }),
            ("DataLeftInDir", empty with { DirHasData = true }),
            ("", empty with { DirHasData = true, HasPredecessor = true }),
            ("UnreadableDir", empty with { DirMayHaveData = true })
        );
    }

    [Fact]
    public void Bind_ChangesWhoCanConnectOnlyOnRequest()
    {
        var local = new Bind("127.0.0.1 -::1", null, IsExact: false, HasPassword: true, HasLoopbackClients: true);
        Expect(
            facts => facts.Check(),
            ("", local),
            ("", local with { Stated = null }),
            ("", local with { ProtectedMode = "yes" }),
            ("StockBind", local with { Stated = null, HasPassword = false }),
            ("UnsupportedBind", local with { Stated = "10.0.0.5", HasPassword = false }),
            ("", local with { ProtectedMode = "yes", IsExact = true }),
            ("", local with { HasLoopbackClients = false, HasPassword = false }),
            ("UnsupportedBind", local with { HasLoopbackClients = false, HasPassword = false, ProtectedMode = "no" }),
            ("UnsupportedBind", local with { HasLoopbackClients = false }),
            ("UnsupportedBind", local with { Stated = "10.0.0.5 ::1" })
        );
        Expect(
            ("", local.Compare("A", "*", "B", "0.0.0.0", true)),
            ("BindCloses", local.Compare("A", "*", "B", "127.0.0.1", true)),
            ("BindChanges", (local with { IsExact = true }).Compare("A", "*", "B", "127.0.0.1", true)),
            ("BindOpens", (local with { Stated = null }).Compare("A", "127.0.0.1", "B", "*", true)),
            ("BindChanges", (local with { Stated = "*" }).Compare("A", "127.0.0.1", "B", "*", true)),
            ("BindCloses", (local with { Stated = "*", IsExact = true }).Compare("A", "*", "B", "127.0.0.1", true)),
            ("BindOpensByRollback", local.Compare("A", "127.0.0.1", "B", "*", false))
        );
    }

    [Theory]
    [InlineData(null, null, false, "bind 127.0.0.1 -::1")]
    [InlineData("0.0.0.0", "yes", false, "bind 127.0.0.1")]
    [InlineData("127.0.0.1 -::1", "yes", true, "bind 127.0.0.1 -::1")]
    [InlineData("127.0.0.1", "no", false, "bind 127.0.0.1")]
    [InlineData(null, null, true, "bind * -::*")]
    [InlineData("0.0.0.0", "no", false, "bind *")]
    [InlineData("0.0.0.0 -::1", "no", false, "bind * -::1")]
    [InlineData("0.0.0.0 ::", "no", false, "bind * -::*")]
    public void Bind_AdmitsTheClientsOfAPlainServer(string? stated, string? protectedMode, bool hasPassword, string expected) =>
        Assert.Equal(
            expected,
            new Bind(stated, protectedMode, false, hasPassword, HasLoopbackClients: true).Directives().First()
        );

    [Theory]
    [InlineData("no", "", FileShare.None, "AofIgnored")]
    [InlineData("yes", "file", FileShare.None, "OldAofIgnored")]
    [InlineData("yes", "", FileShare.Read, "AofWithScripts")]
    public void OldLog_IsScannedOnlyIfItWouldBeLoaded(string appendOnly, string manifest, FileShare share, string id)
    {
        Directory.CreateDirectory($"{_folder}/appendonlydir");
        File.WriteAllText($"{_folder}/appendonlydir/appendonly.aof.manifest", manifest);
        File.WriteAllText($"{_folder}/appendonly.aof", "*3\r\n$4\r\nEVAL\r\n");
        File.WriteAllText($"{_folder}/redis.conf", $"appendonly {appendOnly}");
        Options options = Options.OfAllServers(HookOf($"VM_PATH={_folder}", $"VM_STATE={_folder}"))[0];
        // Scanning a file that is not shared throws an IOException.
        using FileStream held = File.Open($"{_folder}/appendonly.aof", FileMode.Open, FileAccess.Read, share);

        HookException error = Assert.Throws<HookException>(() => new DataImport(options, isFirstStart: true).Run());

        Assert.EndsWith($"[{id}]", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("maxmemory 1kb\nsave 1 2\nsave 3 4", "")]
    [InlineData("maxmemory 3gb\nsave \"\"", "maxmemory=3221225472 save=")]
    [InlineData("port 1\ntls-port 1\nmin-replicas-to-write 1000000", "")]
    [InlineData("primaryauth \"1kb\"", "masterauth=1kb")]
    public void Rewrite_CarriesOnlyTheOperatorsChanges(string file, string changes)
    {
        Dictionary<string, string> present = new()
        {
            ["maxmemory"] = "1024",
            ["save"] = "1 2 3 4",
            ["port"] = "6379",
            ["tls-port"] = "0",
            ["min-replicas-to-write"] = "0",
            ["masterauth"] = "",
        };

        Assert.Equal(
            changes,
            string.Join(' ', ConfigRewrites.FindChanges(file, present).Select(pair => $"{pair.Key}={pair.Value}"))
        );
    }

    [Fact]
    public void Login_Failure_NamesTheServer()
    {
        Assert.Contains("out of A. Set a password", Server.LoginProtected.Of("A").Message);
        Assert.Equal("Cannot use A: NOPERM", Server.LoginFails.Of("A", "NOPERM").Message);
        Assert.Contains("for A is missing or wrong. Set B.", Server.LoginDenied.Of("A", "B").Message);
    }
}
