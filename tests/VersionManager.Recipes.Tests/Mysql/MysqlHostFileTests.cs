using VersionManager.Contracts.Control;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Mysql.Checking;
using VersionManager.Recipes.Mysql.Handovers;
using VersionManager.Recipes.Mysql.Instance;
using VersionManager.Recipes.Mysql.Servers;
using static VersionManager.Recipes.Tests.MysqlFixtures;

namespace VersionManager.Recipes.Tests;

/// <summary>The server cases of HostJobTests cover NoData, and the files of BinaryLogsRenamed.</summary>
public sealed class MysqlHostFileTests : IDisposable
{
    private static readonly ImportFacts Facts = Recorded.Facts<ImportFacts>("Mysql/import.json");

    private readonly string _folder = Directory.CreateTempSubdirectory("vmrecipe-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("mariadb-server", "/var/lib/mysql", "/var/log/mysql", "/var/lib/mysql, /var/log/mysql.")]
    [InlineData("mariadb-server", "/srv/db", "/var/log/mysql", "/var/log/mysql.")]
    [InlineData("mariadb-server", "/var/lib/mysql2", "/srv/logs", null)]
    [InlineData(null, "/var/lib/mysql", "/var/log/mysql", null)]
    public void Check_FoldersOfThePackage_WarnsOfAPurge(string? package, string data, string logs, string? named)
    {
        ImportFacts facts = Facts with
        {
            Package = package,
            Server = Facts.Server with { Data = data },
            Logs = [new("log_bin_basename", $"{logs}/bin", false, HasOwnFolder: true)],
        };

        string? message = ImportRules.Check(facts, "db").SingleOrDefault(one => one.Id == "PurgeDeletesData")?.Message;

        Assert.Equal(named, message?.Split("can delete ")[1].Split(" It asks")[0]);
    }

    [Theory]
    [InlineData("/tmp/slow.log", "LogFileStops")]
    [InlineData("/var/log/mysql/slow.log", "")]
    [InlineData("slow.log", "")]
    public void Check_QueryLogThatCannotBeShared_Warns(string file, string ids) =>
        Assert.Equal(ids, ImportRules.Check(Facts with { QueryLogs = new() { ["slow_query_log_file"] = file } }, "db").Ids());

    [Fact]
    public void Plan_WithLogBasename_KeepsTheSlowLogsName()
    {
        HostPlan plan = Plan(
            Facts with
            {
                Options = ["--log-basename=db"],
                QueryLogs = new() { ["slow_query_log_file"] = "db-slow.log" },
            }
        );

        Assert.Contains("slow_query_log_file = \"db-slow.log\"", plan.Settings!["MYSQL_NODE_CONFIG"].Split('\n'));
    }

    [Fact]
    public void Plan_ForbidsANewDatabase() => Assert.Equal("no", Plan(Facts).Settings!["MYSQL_INITIALIZE"]);

    [Fact]
    public void Plan_SharesACertificatesFolder() =>
        Assert.Contains(
            new(FolderKind.Shared, "/srv/tls", ReadOnly: true),
            Plan(Facts with { Certificates = [new("/srv/tls/a.pem", ["/srv/tls"], IsSafe: true)] }).Folders!
        );

    [Fact]
    public void TlsFiles_AreThoseOutsideTheDataDirectory()
    {
        Dictionary<string, string> globals = Set([], "ssl_ca=ca.pem ssl_crl=NULL ssl_cert=/srv/a.pem ssl_crlpath=/srv/crl/");
        File.WriteAllText($"{_folder}/ca.pem", "");

        Assert.Equal(["/srv/a.pem", "/srv/crl/*"], ImportFacts.FindTlsFiles(globals, $"{_folder}"));
    }

    [Fact]
    public void Certificates_LinkToAnotherFolder_StaysALink()
    {
        Array.ForEach(["source", "target"], name => Directory.CreateDirectory($"{_folder}/{name}"));
        File.WriteAllText($"{_folder}/renewed", "");
        File.CreateSymbolicLink($"{_folder}/source/cert.pem", $"{_folder}/renewed");

        Certificates.Copy($"{_folder}/source", $"{_folder}/target");

        Assert.Equal($"{_folder}/renewed", new FileInfo($"{_folder}/target/cert.pem").LinkTarget);
    }

    [Theory]
    [InlineData("true", true)]
    [InlineData("chmod -R u+rw data", true)]
    [InlineData("rm -r data; cp -a backup data", false)]
    [InlineData("rm data/*; cp -a backup/* data", false)]
    [InlineData("cp -a backup/. data", false)]
    [InlineData("cp -a backup/* data", false)]
    [InlineData("rm -r data/.vmproxy/*", false)]
    public void Lineage_ChangesOnlyWithARestore(string script, bool isKept)
    {
        var state = new StateFolder($"{_folder}/data");
        var lineage = new Lineage(state);
        Directory.CreateDirectory(state[""]);
        lineage.Create(awaitsCopy: false);
        lineage.RecordStart();
        // File times advance in steps of some milliseconds.
        Host.Run("sh", "-ec", $"cd {_folder}; cp -a data backup; sleep 0.02");
        lineage.RecordStart();
        string before = File.ReadAllText(state.Lineage);

        Host.Run("sh", "-ec", $"cd {_folder}; {script}");
        lineage.RenewIfRestored();

        Assert.Equal(isKept, File.ReadAllText(state.Lineage) == before);
    }

    [Theory]
    [InlineData("takesOverFiles", "")]
    [InlineData("copiesDefiners", "TargetRecipeTooOld")]
    public void Check_TargetWithARecipeBefore060_IsRefused(string field, string ids)
    {
        var state = new StateFolder($"{_folder}");
        Directory.CreateDirectory(state[""]);
        StateFolder.Save(state.Login, new Dictionary<string, string> { [field] = "yes" });

        Assert.Equal(ids, SwitchFacts.CheckRecipe("1.0", state).Ids());
    }

    private static HostPlan Plan(ImportFacts facts) => ImportPlan.Decide(facts, new([], null), false, null);
}
