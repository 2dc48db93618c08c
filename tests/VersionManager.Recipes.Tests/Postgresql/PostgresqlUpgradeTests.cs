using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Postgresql.Checking;
using VersionManager.Recipes.Postgresql.Handovers;
using VersionManager.Recipes.Postgresql.Instance;
using VersionManager.Recipes.Postgresql.Phases;
using static VersionManager.Recipes.Tests.ImportCases;

namespace VersionManager.Recipes.Tests;

public sealed class PostgresqlUpgradeTests
{
    private static readonly DatabaseUpgradePlan Plan = new(new(15, 1), new(18, 2), "/old", "/new", 5432, null, "/var/lib");
    private static readonly UpgradeFacts Stock = new(Plan, Debian.Server);
    private static readonly ClusterFiles Files = new("15/main", "18/main", "/etc/postgresql/18/main", "/data/18");

    private static readonly DebianCluster[] Clusters = DebianCluster.Parse(
        "15  main_old 5432 down   postgres /data/a/ /var/log/a.log\n16  other    5433 online postgres /data/b  /var/log/b.log"
    );

    private static readonly (string Ids, UpgradeFacts Facts)[] Cases =
    [
        ("", Stock),
        ("", Stock with { Plan = Plan with { To = new(12, 1) } }),
        ("SameMajorVersion", Stock with { Plan = Plan with { To = new(15, 2) } }),
        ("UnsupportedVersion", Stock with { Plan = Plan with { From = new(13, 1), To = new(14, 1) } }),
        ("", Stock with { Server = Standby.Server }),
        ("SubscriptionBlocksUpgrade", Stock with { Server = Debian.Server with { HasSubscriptions = true } }),
    ];

    public static TheoryData<int, string> Rows => [.. Cases.Select((row, index) => (index, row.Ids))];

    [Theory]
    [MemberData(nameof(Rows))]
    public void CheckServer_Finds(int row, string ids) => Assert.Equal(ids, Cases[row].Facts.CheckServer().Ids());

    [Theory]
    [InlineData("db_user_namespace", $"{Data}/postgresql.auto.conf", "SystemSettingMissing")]
    [InlineData("db_user_namespace", MainFile, "")]
    [InlineData("old_snapshot_threshold", $"{Data}/postgresql.auto.conf", "")]
    public void CheckAlterSystem_UnknownSetting_IsRefusedOnlyIfItProtects(string name, string file, string ids)
    {
        UpgradeFacts facts = Stock with { Server = Debian.Server with { Entries = [new(name, "1", file)] } };

        Assert.Equal(ids, facts.CheckAlterSystem(isKnown: _ => false).Ids());
    }

    [Theory]
    [InlineData("force_parallel_mode = on\nwork_mem = 1", 17, "debug_parallel_query = on\nwork_mem = 1", "")]
    [InlineData("old_snapshot_threshold = 1", 16, "old_snapshot_threshold = 1", "")]
    [InlineData("db_user_namespace = on", 17, "db_user_namespace = on", "ProtectiveSettingMissing")]
    public void AdaptByList_Major_ChangesOnlyWhatItHasRemoved(string settings, int major, string expected, string ids)
    {
        (string adapted, List<Finding> findings) = SettingAdapter.AdaptByList(settings, major);

        Assert.Equal((expected, ids), (adapted, findings.Ids()));
    }

    [Fact]
    public void Certain_FindingOfOneMethodOrOfTheImport_IsLeftToTheSwitch()
    {
        Finding[] both = [ServerDecision.WalLevelTooLow.Of(), ServerDecision.PreparedTransaction.Of("a")];

        Assert.Equal("PreparedTransaction", CopySurvey.Certain([both, [.. both, DatabaseDecision.ViolatedCheck.Of("b")]]).Ids());
    }

    [Theory]
    [InlineData("postgres (PostgreSQL) 15.18 (Debian 15.18-0+deb12u1)", "15.18")]
    [InlineData("postgres (PostgreSQL) 19beta1", "19.0")]
    [InlineData("mysqld  Ver 8.0.33", null)]
    public void ParseVersion_Output_HasMajorAndMinor(string text, string? expected) =>
        Assert.Equal(expected, Upgrade.ParseVersion(text)?.ToString());

    [Theory]
    [InlineData("  Force_Parallel_Mode on # tests", "debug_parallel_query = on")]
    [InlineData("debug_parallel_query = 'regress'\r", "force_parallel_mode = 'regress'")]
    [InlineData("ssl_groups = 'prime256v1'", "ssl_ecdh_curve = 'prime256v1'")]
    [InlineData("wal_keep_segments = '64'", "wal_keep_size = 1024MB")]
    [InlineData("wal_keep_size = 1GB", "wal_keep_segments = 64")]
    [InlineData("wal_keep_size = 17", "wal_keep_segments = 2")]
    [InlineData("old_snapshot_threshold = 60\r", "#old_snapshot_threshold = 60\t# not in PostgreSQL 18")]
    public void AdaptLine_HarmlessSetting_IsRenamedOrDropped(string line, string expected) =>
        Assert.Equal(expected, SettingAdapter.AdaptLine(line, "18").Line);

    [Theory]
    [InlineData("db_user_namespace = on")]
    [InlineData("allow_alter_system = off")]
    [InlineData("scram_iterations = 9000")]
    [InlineData("ssl_tls13_ciphers = 'TLS_AES_256_GCM_SHA384'")]
    [InlineData("archive_library = 'basic_archive'")]
    [InlineData("wal_keep_size = 900kB")]
    public void AdaptLine_ProtectiveSetting_IsRefused(string line)
    {
        (string? adapted, Finding finding) = SettingAdapter.AdaptLine(line, "14");

        Assert.Equal((null, "ProtectiveSettingMissing"), (adapted, finding.Id));
    }

    [Fact]
    public void FindUnknown_AfterAMissingOptionalFile_HasFileAndLine()
    {
        string[] messages =
        [
            "LOG:  skipping missing configuration file \"/c/postgresql.auto.conf\"",
            "LOG:  unrecognized configuration parameter \"a\" in file \"/c/my site.conf\" line 12",
            "FATAL:  configuration file \"/c/my site.conf\" contains errors",
        ];

        Assert.Equal(("/c/my site.conf", 12), SettingAdapter.FindUnknown(HostService.FindCause(messages)!));
    }

    [Fact]
    public void Reject_InvalidValue_QuotesTheServerWithoutItsPrefix()
    {
        Finding finding = SettingAdapter.Reject("2027-01-01 GMT [7] LOG:  invalid value in /tmp/x/a.conf", "15", "/tmp/x");

        Assert.Equal("ConfigurationRejected", finding.Id);
        Assert.Contains("configuration: invalid value in a.conf", finding.Message);
    }

    [Fact]
    public void Settings_OfImportedCluster_ChangeOnlyItsOwnNames()
    {
        const string Kept =
            "ssl_cert_file = '/etc/postgresql/15/main/a.crt' # 15/main\n#hba_file = '/etc/postgresql/15/main/x'\n";
        const string Old = $"""
            data_directory = '{Data}'	# here
            hba_file = '/etc/postgresql/15/main/pg_hba.conf'
            external_pid_file = '/var/run/postgresql/15-main.pid'
            cluster_name = '15/main'
            {Kept}data_directory = '/placeholder' {ServerLock.Tag}

            """;

        Assert.Equal(
            $"""
            data_directory = '/data/18'	# here
            hba_file = '/etc/postgresql/18/main/pg_hba.conf'
            external_pid_file = '/var/run/postgresql/18-main.pid'
            cluster_name = '18/main'
            {Kept}
            """,
            Files.Settings(Old, isMain: true)
        );
    }

    [Fact]
    public void Environment_OfSecondUpgrade_HasOnePathForPgBackRest() =>
        Assert.Equal("A = 1\nPGBACKREST_PG1_PATH = '/data/18'\n", Files.Environment("A = 1\nPGBACKREST_PG1_PATH = '/data/15'\n"));

    [Theory]
    [InlineData(Data, $"{Home}/18/main")]
    [InlineData("/srv/15/pg/15/data", "/srv/15/pg/18/data")]
    [InlineData("/srv/pg150", $"{Home}/18/main")]
    public void Places_OldDirectory_StartWithItsCounterpart(string data, string expected) =>
        Assert.Equal(expected, ClusterSuccessor.Places(data, "15", "18", "main").First());

    [Fact]
    public void FreeName_AfterEarlierUpgrades_Counts() =>
        Assert.Equal("main_old3", ClusterSuccessor.FreeName("main", name => name is "main_old" or "main_old2"));

    [Fact]
    public void Check_NameOfAnotherCluster_HasARemedy()
    {
        Finding finding = Assert.Single(new ClusterSuccessor("17/main", null, IsTaken: true).Check());

        Assert.Equal("ClusterExists", finding.Id);
        Assert.EndsWith("pg_dropcluster --stop 17 main", finding.Message);
    }

    [Fact]
    public void WithPort_OwnPort_IsReplacedOnce()
    {
        string changed = ClusterReplacement.WithPort("#port = 5432\nport = '5432' # own\n", "5432", 5433);

        Assert.Equal("#port = 5432\nport = 5433 # own\n", changed);
        Assert.Equal(changed, ClusterReplacement.WithPort(changed, "5432", 5434));
    }

    [Fact]
    public void FreePort_ClustersAndListeners_AreSkipped() => Assert.Equal(5435, ClusterReplacement.FreePort(Clusters, [5434]));

    [Theory]
    [InlineData("/data/a", "DataPathClaimed")]
    [InlineData("/data/c", "")]
    public void CheckUnclaimed_PathOfAnotherCluster_IsRefused(string data, string ids) =>
        Assert.Equal(ids, ClusterSuccessor.CheckUnclaimed(data, Clusters).Ids());

    [Fact]
    public void Check_FilesOfADroppedCluster_AreNotReplaced() =>
        Assert.Equal("ConfigurationExists", (new ClusterSuccessor("18/main", null) { IsFolderOccupied = true }).Check().Ids());

    [Fact]
    public void Check_LogFolderOfAnotherUser_IsRefused() =>
        Assert.Equal("NoPlaceForLog", (new ClusterSuccessor("18/main", null) { LacksLog = "/etc/a" }).Check().Ids());

    [Fact]
    public void WithSystemTexts_NamedLines_AreAddedOnce()
    {
        const string Old = "work_mem = '1MB'\nlisten_addresses = '*'\narchive_command = 'old'\n";
        string[] names = ["listen_addresses", "archive_command"];

        string changed = ClusterReplacement.WithSystemTexts("archive_command = 'new'", Old, names);

        Assert.Equal("archive_command = 'new'\nlisten_addresses = '*'\n", changed);
        Assert.Equal(changed, ClusterReplacement.WithSystemTexts(changed, Old, names));
    }

    [Theory]
    [InlineData("server.crt", "")]
    [InlineData($"{Data}/tls/a.crt", "")]
    [InlineData("../a.crt", "FileInDataDirectory")]
    public void CheckFiles_Certificate_IsRefusedOnlyIfItsPathLeavesTheData(string file, string ids)
    {
        Parameter[] parameters = [new("ssl", "on", "default"), new("ssl_cert_file", file, "default")];
        UpgradeFacts facts = Stock with { Server = Debian.Server with { Parameters = parameters } };

        Assert.Equal(ids, facts.CheckFiles().Ids());
    }

    [Fact]
    public void WithRelativePaths_CertificatesAndLogs_AreInTheNewData() =>
        Assert.Equal(
            "log_directory = 'log'\nssl_key_file = 'a/b'\nssl_ca_file = '/data2/c'\n",
            UpgradeFacts.WithRelativePaths(
                "log_directory = '/data/log'\nssl_key_file = '/data/a/b'\nssl_ca_file = '/data2/c'\n",
                "/data"
            )
        );

    [Theory]
    [InlineData("include_dir 'conf.d'", "conf.d", true, true)]
    [InlineData("ssl_key_file = '/data/tls/key'", "tls", true, true)]
    [InlineData("local all @users/list peer", "users", true, true)]
    [InlineData("archive_command = './ship.sh %p'", "ship.sh", false, true)]
    [InlineData("archive_command = 'cp %p wal/%f'", "wal", true, false)]
    [InlineData("log_directory = 'log'", "log", true, false)]
    [InlineData("#include 'a.conf'", "a.conf", false, false)]
    [InlineData("hba_file = '/etc/pg_hba.conf'", "pg_hba.conf", false, false)]
    public void IsNamed_Entry_CountsIfTheServerReadsIt(string line, string name, bool isFolder, bool expected) =>
        Assert.Equal(expected, DataFiles.IsNamed($"a = 1\n{line}\n", "/data", name, isFolder));

    [Theory]
    [InlineData("/usr/pgsql-15/bin/postmaster -D ${PGDATA}", "/usr/pgsql-15/bin/postmaster")]
    [InlineData("/usr/pgsql-15/bin/postmaster -D ${PGDATA} -c fsync=off", null)]
    public void FindProgram_CommandWithOwnOptions_IsNotTheRpms(string command, string? expected) =>
        Assert.Equal(expected, RpmSuccessor.FindProgram(command));

    [Theory]
    [InlineData("Latest checkpoint's NextOID:          13600\n", true)]
    [InlineData("Latest checkpoint's NextOID:          16385\n", false)]
    [InlineData("", false)]
    public void IsUnused_ControlData_NeedsAnOidOfInitdb(string text, bool expected) =>
        Assert.Equal(expected, RpmSuccessor.IsUnused(text));

    [Fact]
    public void Check_RpmUnitWithItsOwnData_IsRefused() =>
        Assert.Equal("UnitHasServer", new RpmSuccessor("postgresql-18.service", null, IsTaken: true).Check().Ids());

    [Fact]
    public void Overrides_LowValuesOfAlterSystem_AreRaisedUnlessStandbysDependOnThem() =>
        Assert.Equal(
            ["--wal_level=logical", "--max_replication_slots=32"],
            ImportedSettings.Overrides("wal_level = 'replica'\nmax_replication_slots = '2'\nmax_wal_senders = '3'\n")
        );

    [Fact]
    public void Preflight_InitdbFails_RefusesWithItsMessage()
    {
        DirectoryInfo programs = Directory.CreateTempSubdirectory("programs-");
        try
        {
            foreach (string name in (string[])["initdb", "psql", "postgres", "pg_dump"])
                File.CreateSymbolicLink($"{programs}/{name}", "/bin/cat");
            var hook = new Hook(new Dictionary<string, string>(), TextWriter.Null);
            DatabaseUpgradePlan plan = Plan with { ToPrograms = programs.FullName };
            var preflight = new Preflight(hook, plan, Debian.Process, Debian.Server, isOfSuite: false, staysManaged: false);

            HookException error = Assert.Throws<HookException>(preflight.Run);

            Assert.Matches(@"unrecognized option.*\[TargetDoesNotStart\]$", error.Message);
        }
        finally
        {
            programs.Delete(recursive: true);
        }
    }
}
