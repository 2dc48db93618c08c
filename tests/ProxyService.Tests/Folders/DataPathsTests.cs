using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Launch;
using VersionManager.Guests.Model;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Files;
using VersionManager.ProxyService.Folders;
using VersionManager.ProxyService.Handovers;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.State;
using VersionManager.ProxyService.Tests.Cutovers;
using VersionManager.ProxyService.Tests.Fakes;
using static VersionManager.ProxyService.Tests.Cutovers.CutoverNode;

namespace VersionManager.ProxyService.Tests.Folders;

/// <summary>All folders are on one file system here, so nothing is mounted. The scenario RedisHost covers that.</summary>
public sealed class DataPathsTests : IAsyncLifetime
{
    private const string AcceptStale = """ "accept":["StaleFilesOnHost"] """;

    private readonly DirectoryInfo _host = Directory.CreateTempSubdirectory("vm-paths-");
    private NodeHarness _node = null!;

    private string Data => Path.Combine(_host.FullName, "db");

    private DataPaths Paths => _node.Get<DataPaths>();

    private FolderGrants Grants => _node.Get<FolderGrants>();

    private VersionStorage Later => _node.Data.StorageOf(Two);

    private string Home => Path.Combine(Later.Root, "state", "0");

    public async ValueTask InitializeAsync()
    {
        _node = await NodeHarness.StartAsync();
        await _node.PublishAsync(Release(One), start: false);
        Fill(Data, "1.0");
        Grants.Grant("db", new FolderGrant(FolderKind.State, Data, "/data", Version: One.Version));
        Fill(Home, "2.0");
        Import(PlanOf(Data, Data));
        await _node.RunBothAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        _host.Delete(recursive: true);
    }

    [Theory]
    [InlineData("/var/lib/redis", "/var/lib/redis-data", "", true)]
    [InlineData("/var/lib/redis", "/var/lib/redis-data", "/var/lib/redis-data", false)]
    [InlineData("/var/lib/redis", "/var/lib/mysql", "", false)]
    [InlineData("/var/lib/redis-data", "/var/lib/redis-data", "", false)]
    public void Default_IsLinkedOnlyAtTheRecipesOwnFreePath(string data, string next, string other, bool isLinked) =>
        Assert.Equal(isLinked, ImportedData.Of(One, PlanOf(data, data))!.LinksDefault([next], [other]));

    [Theory]
    [InlineData("/a /logs", true)]
    [InlineData("/a /other", false)]
    [InlineData("/a", false)]
    public void FurtherFolders_NeedTheSamePath(string state, bool hasCounterpart) =>
        Assert.Equal(
            hasCounterpart,
            new ImportedData(One, ["/data", "/logs"], ServerKind.Mysql).HasCounterpart(1, state.Split(' '))
        );

    [Fact]
    public async Task Switch_ForwardAndBack_TheActiveVersionsFolderIsAtThePath()
    {
        CheckReport plan = Paths.AddTo(new("Copies.", []), Two);
        Assert.StartsWith(
            $"Copies. On the host, {Data} is renamed to {Data}.1.0. {Data} will have the files of 2.0, so purging",
            plan.Note,
            StringComparison.Ordinal
        );

        await _node.SwitchAsync(Two);
        Assert.Equal(["db: 2.0", "db.1.0: 1.0"], Contents());
        Assert.Null(new FileInfo(Data).LinkTarget);
        Assert.Equal([Data + ".1.0", Data], [.. Grants.StateOf(One), .. Grants.StateOf(Two)]);

        await _node.SwitchAsync(One);
        Assert.Equal(["db: 1.0"], Contents());
        Assert.Equal(new StateFolder(0, Home, IsLinked: false, IsOperators: false), Later.Find(0));
        Assert.Equal("2.0", File.ReadAllText(Home + "/dump.rdb"));
        Assert.Empty(Paths.Warnings);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Maintain_WhileTheInstallerMayRejectTheDaemon_RenamesOnlyAfterwards(bool isAccepted)
    {
        DirectoryInfo backup = Directory.CreateDirectory(_node.Get<InstallProbation>().Backup);
        // The obstacle keeps the cutover itself from renaming.
        Fill(Data + ".1.0", "other");
        await _node.SwitchAsync(Two, AcceptStale);
        Directory.Delete(Data + ".1.0", recursive: true);
        Paths.Maintain("db");
        Assert.Equal(["db: 1.0"], Contents());

        if (isAccepted)
            backup.Delete();
        else
            _node.Clock.Advance(TimeSpan.FromMinutes(3));
        Paths.Maintain("db");

        Assert.Equal(["db: 2.0", "db.1.0: 1.0"], Contents());
    }

    [Fact]
    public async Task Switch_WhileTheInstallerMayRejectTheDaemon_Renames()
    {
        Directory.CreateDirectory(_node.Get<InstallProbation>().Backup);

        await _node.SwitchAsync(Two);

        Assert.Equal(["db: 2.0", "db.1.0: 1.0"], Contents());
    }

    [Fact]
    public async Task Delete_OfTheActiveVersion_KeepsTheFolderAtThePath()
    {
        await _node.SwitchAsync(Two);

        Later.Delete();

        Assert.Equal(["db: 2.0", "db.1.0: 1.0"], Contents());
    }

    [Fact]
    public async Task Switch_ForwardAndBack_ASecondInstancesFilesKeepTheirPaths()
    {
        File.WriteAllText(Data + "/second.rdb", "first");
        File.WriteAllText(Directory.CreateDirectory(Data + "/appendonlydir") + "/second.aof.manifest", "log");
        File.WriteAllText(Data + "/appendonlydir/appendonly.aof.manifest", "own");

        await _node.SwitchAsync(Two);
        Assert.Equal("first", File.ReadAllText(Data + "/second.rdb"));
        Assert.Equal([Data + "/appendonlydir/second.aof.manifest"], Directory.GetFiles(Data + "/appendonlydir"));

        File.WriteAllText(Data + "/second.rdb", "later");
        await _node.SwitchAsync(One);
        Assert.Equal("later", File.ReadAllText(Data + "/second.rdb"));
        Assert.Equal(2, Directory.GetFiles(Data + "/appendonlydir").Length);
    }

    [Theory]
    [InlineData("Redis", "", "dump.rdb temp-7.rdb users.acl second.rdb backups/a", "backups second.rdb")]
    [InlineData("Redis", "DBFILENAME \"cache.rdb\"", "cache.rdb dump.rdb appendonly.aof2", "appendonly.aof2 dump.rdb")]
    [InlineData("Redis", "appenddirname ..", "dump.rdb", "")]
    [InlineData("Etcd", "", "member/snap imported other/member", "other")]
    [InlineData("Mysql", "", "ibdata1 shop/t.ibd .vmproxy/ibdata1 second/ibdata1", "second")]
    [InlineData("Mysql", "", "vm-bin.000001 vm-bin.index ib_logfile0 #innodb_redo/a dump.20270101", "dump.20270101")]
    [InlineData("Mysql", "", "shop/db.opt shop/t.CSV shop/out.csv undone/a.cfg lost+found/#12", "lost+found shop/out.csv undone")]
    [InlineData("Mysql", "", "ddl.log tc.log slow.log error.log.1.gz general.log-20270101 app.logic", "app.logic")]
    [InlineData("Postgresql", "", "PG_VERSION server.crt", "")]
    public void ForeignFiles_AreThoseThatTheServerDoesNotUse(string kind, string line, string files, string foreign)
    {
        string folder = Path.Combine(_host.FullName, "sample");
        foreach (FileInfo file in files.Split(' ').Select(name => new FileInfo($"{folder}/{name}")))
        {
            file.Directory!.Create();
            File.WriteAllText(file.FullName, "");
        }

        Assert.Equal(foreign, string.Join(' ', new ForeignFiles(
                    Enum.Parse<ServerKind>(kind),
                    [
                        [line],
                    ]
                ).In(folder).Order()));
    }

    [Fact]
    public void ForeignFiles_LogOfAnotherUser_IsNotTheServers()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "Only root can give a file to another user.");
        string folder = _host.CreateSubdirectory("logs").FullName;
        File.WriteAllText(folder + "/slow.log", "");
        File.WriteAllText(folder + "/backup.log", "");
        Assert.True(FileOwner.TryGive(folder + "/backup.log", 65534, 65534));

        Assert.Equal(["backup.log"], new ForeignFiles(ServerKind.Mysql, []).In(folder));
    }

    [Theory]
    [InlineData("renamed")]
    [InlineData("unlinked")]
    [InlineData("returned")]
    public async Task Rollback_InterruptedByACrash_IsFinished(string step)
    {
        await _node.SwitchAsync(Two);
        lock (VersionStorage.Moving)
        {
            Directory.Move(Data, Later.Root + "/return.0");
            if (step != "renamed")
                File.Delete(Home);
            if (step == "returned")
                Directory.Move(Later.Root + "/return.0", Home);
        }

        await _node.SwitchAsync(One);

        Assert.Equal(["db: 1.0"], Contents());
        Assert.Equal("2.0", File.ReadAllText(Home + "/dump.rdb"));
        Assert.Empty(Later.HostPaths);
    }

    [Fact]
    public async Task Rollback_WithALinkInTheFoldersPlace_DoesNotMakeItsTargetAStateFolder()
    {
        await _node.SwitchAsync(Two);
        Directory.Move(Data, Data + ".moved");
        File.CreateSymbolicLink(Data, "/etc");

        Later.Vacate(0, Data);

        Assert.Equal([Data], Grants.StateOf(Two));
    }

    [Fact]
    public async Task Apply_ToTheLinksOfTheLastRelease_RenamesTheFolder()
    {
        string view = Directory.CreateDirectory(GuestFolders.ViewsIn(_node.Root + "/run") + "/db/0").FullName;
        Grants.MoveState(One, 0, Data + ".1.0");
        File.CreateSymbolicLink(Data, view);

        await _node.SwitchAsync(Two);

        Assert.Equal(["db: 2.0", "db.1.0: 1.0"], Contents());
        Assert.False(Path.Exists(view));
    }

    [Fact]
    public async Task Apply_WhileARestoreHasMovedTheFolderAway_ChangesNothing()
    {
        await _node.SwitchAsync(Two);
        Directory.Move(Data, Data + ".old");

        Paths.Apply("db");

        Assert.Equal(["db.1.0: 1.0", "db.old: 2.0"], Contents());
        Assert.Equal([Data], Grants.StateOf(Two));
    }

    [Fact]
    public async Task Start_AfterARestoreIntoAStaleFolder_IsRefused()
    {
        Fill(Data + ".1.0", "other");
        await _node.SwitchAsync(Two, AcceptStale);
        await _node.Get<ServiceCommands>().StopAsync("db", NodeHarness.Cancellation);
        await _node.UntilAsync(() =>
        {
            Fill(Data, "restored");
            return File.GetLastWriteTimeUtc(Data + "/dump.rdb") > File.GetLastWriteTimeUtc(Later.Root + "/stopped");
        });

        Problem problem = await _node.RefusalAsync("POST", "/v1/units/db/start");

        Assert.Equal($"The files in {Data} have changed, but the data of db 2.0 is in {Home}.", problem.Title);
    }

    [Fact]
    public async Task Start_OfMysqlInAnEmptiedFolder_IsRefused()
    {
        Import(
            new(Variables: new Dictionary<string, string> { ["ORIGIN_DATA"] = Data, ["ORIGIN_PROGRAMS"] = "/" }, State: [Data])
        );
        await _node.Get<ServiceCommands>().StopAsync("db", NodeHarness.Cancellation);
        File.Delete(Data + "/dump.rdb");

        Assert.Equal($"{Data} is empty.", (await _node.RefusalAsync("POST", "/v1/units/db/start")).Title);
    }

    [Fact]
    public void IsImported_EndsWithTheStartOfAnExport()
    {
        var table = _node.Get<HandoverTable>();
        Assert.True(table.IsImported("db"));

        Begin(HandoverKind.Export, One, new HostPlan());
        Assert.False(table.IsImported("db"));
        table.End("db");
        Assert.False(table.IsImported("db"));
    }

    [Fact]
    public async Task Guests_FindBothPathsOfTheImportedFolderEmpty()
    {
        var options = new GuestOptions { NodeId = "n", DataFolder = _node.Data.Root };
        Assert.Superset(new HashSet<string> { Data, Data + ".1.0" }, HostFolders.Hidden(options).ToHashSet());

        await _node.SwitchAsync(Two);

        Assert.Superset(new HashSet<string> { Data, Data + ".1.0" }, HostFolders.Hidden(options).ToHashSet());
    }

    [Fact]
    public async Task Rename_WhileAGuestOfTheApplicationStarts_IsLeftForLater()
    {
        var third = new ReleaseKey("db", new Version(3, 0));
        var booted = new TaskCompletionSource();
        _node.Guests.Before = (step, key, _) => step == UpgradeStep.Start && key == third ? booted.Task : Task.CompletedTask;
        await _node.PublishAsync(Release(third), start: true);
        await _node.UntilAsync(() => _node.Guests.Of(third)?.State == GuestState.Starting);

        Assert.Throws<RefusalException>(() => Grants.RenameUnlessStarting("db", () => Assert.Fail("It was renamed.")));

        booted.SetResult();
    }

    [Fact]
    public async Task Switch_WithTheOtherNameTaken_NeedsConsentAndWarnsUntilItIsFree()
    {
        Fill(Data + ".1.0", "other");
        string warning = $"Backup jobs must not read {Data}, which keeps the stale files of db 1.0. {Data}.1.0 is not empty.";
        Problem refusal = await _node.RefusalAsync("POST", "/v1/traffic/db/plan", To(Two));
        Assert.EndsWith("[StaleFilesOnHost]", refusal.Title, StringComparison.Ordinal);

        await _node.SwitchAsync(Two, AcceptStale);
        Assert.Equal([warning], Paths.Warnings);
        Assert.Equal(["db: 1.0", "db.1.0: other"], Contents());

        Directory.Delete(Data + ".1.0", recursive: true);
        Paths.Apply("db");
        Assert.Equal(["db: 2.0", "db.1.0: 1.0"], Contents());
        Assert.Empty(Paths.Warnings);
    }

    [Fact]
    public async Task Switch_WhileAProgramOfTheHostWritesThere_WaitsForIt()
    {
        using (File.Create(Data + "/second.rdb"))
        {
            await _node.SwitchAsync(Two, AcceptStale);
            Assert.Contains("when no other program uses it", Assert.Single(Paths.Warnings), StringComparison.Ordinal);
        }

        Paths.Apply("db");

        Assert.Equal(["db: 2.0", "db.1.0: 1.0"], Contents());
    }

    [Fact]
    public async Task Export_ToTheImportedPath_RenamesNothing()
    {
        await _node.SwitchAsync(Two);

        HostPlan plan = Export(new HostPlan(State: [Data], SetAside: true));

        Assert.Equal([$"The imported server's stale data stays in {Data}.1.0.", $"The data stays in {Data}."], plan.Changes!);
        Assert.Equal(["db: 2.0", "db.1.0: 1.0"], Contents());
    }

    [Fact]
    public async Task Export_Elsewhere_LeavesNoStaleFilesAtThePath()
    {
        await _node.SwitchAsync(Two);

        Export(new HostPlan(State: [Data + "-2.0"]));

        Assert.Equal(["db-2.0: 2.0", "db.1.0: 1.0"], Contents());
    }

    [Fact]
    public async Task Export_Elsewhere_LeavesASecondInstancesFileAtThePath()
    {
        await _node.SwitchAsync(Two);
        File.WriteAllText(Data + "/second.rdb", "kept");

        Export(new HostPlan(State: [Data + "-2.0"]));

        Assert.Equal("kept", File.ReadAllText(Data + "/second.rdb"));
    }

    [Fact]
    public async Task Export_OfPostgresql_GivesTheOldClusterItsPathBack()
    {
        // The imported version's first state folder is the server's home.
        VersionStorage imported = _node.Data.StorageOf(One);
        Directory.Move(imported.Root + "/state/0", imported.Root + "/state/1");
        Directory.CreateDirectory(imported.Root + "/state/0");
        Import(new(Variables: new Dictionary<string, string> { ["IMPORTED_DATA"] = Data }, State: ["/var/lib/postgresql", Data]));
        await _node.SwitchAsync(Two);
        Assert.Equal(["db: 2.0", "db.1.0: 1.0"], Contents());
        Assert.Throws<RefusalException>(() => _node.Get<ExportedState>().Plan(Two, new HostPlan(State: [Data])));

        Export(new HostPlan(State: [Data + "-2.0"]));

        Assert.Equal(["db: 1.0", "db-2.0: 2.0"], Contents());
    }

    private static HostPlan PlanOf(string data, string state) =>
        new(Variables: new Dictionary<string, string> { ["ORIGIN_DATA"] = data }, State: [state]);

    private static void Fill(string folder, string text) =>
        File.WriteAllText(Directory.CreateDirectory(folder).FullName + "/dump.rdb", text);

    private void Begin(HandoverKind kind, ReleaseKey key, HostPlan plan) =>
        _node.Get<HandoverTable>().Save(new(new("1", "db", key.Version, kind, HandoverStatus.Running), new(kind, Plan: plan)));

    private void Import(HostPlan plan)
    {
        Begin(HandoverKind.Import, One, plan);
        _node.Get<HandoverTable>().End("db");
    }

    private HostPlan Export(HostPlan asked)
    {
        HostPlan plan = _node.Get<ExportedState>().Plan(Two, asked);
        Begin(HandoverKind.Export, Two, plan);
        _node.Get<ExportedState>().Move(Two, plan);
        return plan;
    }

    private string[] Contents() =>
        [
            .. _host
                .GetDirectories()
                .OrderBy(folder => folder.Name, StringComparer.Ordinal)
                .Select(folder => $"{folder.Name}: {File.ReadAllText($"{folder}/dump.rdb")}"),
        ];
}
