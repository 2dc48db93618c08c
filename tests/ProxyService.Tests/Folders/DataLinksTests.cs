using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Launch;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Folders;
using VersionManager.ProxyService.Handovers;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Tests.Cutovers;
using VersionManager.ProxyService.Tests.Fakes;
using static VersionManager.ProxyService.Tests.Cutovers.CutoverNode;

namespace VersionManager.ProxyService.Tests.Folders;

/// <summary>The later version's folder is the operator's here, so nothing is mounted. The scenarios cover that.</summary>
public sealed class DataLinksTests : IAsyncLifetime
{
    private readonly DirectoryInfo _host = Directory.CreateTempSubdirectory("vm-links-");
    private NodeHarness _node = null!;

    private string Data => Path.Combine(_host.FullName, "db");

    private DataLinks Links => _node.Get<DataLinks>();

    private FolderGrants Grants => _node.Get<FolderGrants>();

    public async ValueTask InitializeAsync()
    {
        _node = await NodeHarness.StartAsync();
        foreach ((ReleaseKey key, string path) in new[] { (One, Data), (Two, Path.Combine(_host.FullName, "next")) })
        {
            await _node.PublishAsync(Release(key), start: false);
            Fill(path, $"{key.Version}");
            Grants.Grant("db", new FolderGrant(FolderKind.State, path, "/data", Version: key.Version));
        }
        var table = _node.Get<HandoverTable>();
        table.Save(
            new(
                new("1", "db", One.Version, HandoverKind.Import, HandoverStatus.Running),
                new HandoverRequest(HandoverKind.Import, Plan: PlanOf(Data, Data))
            )
        );
        table.End("db");
        await _node.RunBothAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        _host.Delete(recursive: true);
    }

    [Theory]
    [InlineData("/var/lib/redis", "/var/lib/redis", "/var/lib/redis-data", "", "/var/lib/redis /var/lib/redis-data")]
    [InlineData("/var/lib/redis", "/var/lib/redis", "/var/lib/redis-data", "/var/lib/redis-data", "/var/lib/redis")]
    [InlineData("/var/lib/redis", "/var/lib/redis", "/var/lib/mysql", "", "/var/lib/redis")]
    [InlineData("/var/lib/mysql", "/var/lib/mysql", "/var/lib/mysql", "", "/var/lib/mysql")]
    [InlineData("/var/lib/etcd/default", "/var/lib/etcd-cluster", "/var/lib/etcd-cluster", "", "/var/lib/etcd/default")]
    [InlineData("/var/lib/postgresql/15/main", "/var/lib/postgresql", "/var/lib/postgresql", "", "")]
    public void Links_AreAtTheImportedPathAndAtARecipesDefault(string data, string first, string next, string other, string links)
    {
        IEnumerable<string> found = ImportedData.Of(One, PlanOf(data, first))?.LinksOf([next], [other]).Keys.ToArray() ?? [];

        Assert.Equal(links, string.Join(' ', found));
    }

    [Theory]
    [InlineData("/a /logs", "/data /logs")]
    [InlineData("/a /other", "/data")]
    [InlineData("/a", "/data")]
    public void Links_OfFurtherFolders_NeedTheSamePath(string state, string links) =>
        Assert.Equal(links.Split(' '), new ImportedData(One, ["/data", "/logs"], null).LinksOf(state.Split(' '), []).Keys);

    [Fact]
    public async Task Switch_ForwardAndBack_ThePathHasTheActiveVersionsFiles()
    {
        CheckReport plan = Links.AddTo(new("Copies.", []), Two);
        Assert.Equal($"Copies. On the host, {Data} is renamed to {Data}.1.0. {Data} will lead to the files of 2.0.", plan.Note);

        await _node.SwitchAsync(Two);
        Assert.Equal(["db: 2.0", "db.1.0: 1.0", "next: 2.0"], Contents());
        Assert.Equal([Data + ".1.0"], Grants.StateOf(One));

        await _node.SwitchAsync(One);
        Assert.Equal(["db: 1.0", "next: 2.0"], Contents());
        Assert.Equal([Data], Grants.StateOf(One));
        Assert.Empty(Links.Warnings);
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
    public async Task Move_WhileAGuestOfTheApplicationStarts_IsLeftForLater()
    {
        var third = new ReleaseKey("db", new Version(3, 0));
        var booted = new TaskCompletionSource();
        _node.Guests.Before = (step, key, _) => step == UpgradeStep.Start && key == third ? booted.Task : Task.CompletedTask;
        await _node.PublishAsync(Release(third), start: true);
        await _node.UntilAsync(() => _node.Guests.Of(third)?.State == GuestState.Starting);

        Assert.Throws<RefusalException>(() => Grants.MoveStateUnlessStarting(One, 0, Data + ".1.0"));

        Assert.Equal([Data], Grants.StateOf(One));
        booted.SetResult();
    }

    [Fact]
    public async Task Switch_WithTheOtherNameTaken_WarnsUntilItIsFree()
    {
        Fill(Data + ".1.0", "other");
        string warning = $"Backup jobs must not read {Data}, which keeps the stale files of db 1.0. {Data}.1.0 is not empty.";
        Assert.Equal([warning], Links.AddTo(CheckReport.None, Two).Warnings);

        await _node.SwitchAsync(Two);
        Assert.Equal([warning], Links.Warnings);
        Assert.Equal(["db: 1.0", "db.1.0: other", "next: 2.0"], Contents());

        Directory.Delete(Data + ".1.0", recursive: true);
        Links.Apply("db");
        Assert.Equal(["db: 2.0", "db.1.0: 1.0", "next: 2.0"], Contents());
        Assert.Empty(Links.Warnings);
    }

    [Fact]
    public async Task Rollback_WithOtherFilesAtThePath_KeepsBothAndRefusesAnExport()
    {
        await _node.SwitchAsync(Two);
        File.Delete(Data);
        Fill(Data, "other");

        await _node.SwitchAsync(One);

        Assert.Equal(["db: other", "db.1.0: 1.0", "next: 2.0"], Contents());
        Assert.EndsWith($"{Data} is not empty.", Assert.Single(Links.Warnings), StringComparison.Ordinal);
        var error = Assert.Throws<RefusalException>(() => _node.Get<ExportedState>().Plan(One, new HostPlan()));
        Assert.StartsWith($"The data of db 1.0 is in {Data}.1.0", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(null)]
    public async Task Export_ToTheImportedPath_ReplacesTheLink_AndItsRevertLeavesNoStaleFilesThere(bool? setAside)
    {
        await _node.SwitchAsync(Two);
        var state = _node.Get<ExportedState>();
        HostPlan plan = state.Plan(Two, new HostPlan(State: [Data], SetAside: setAside));
        _node
            .Get<HandoverTable>()
            .Save(new(new("2", "db", Two.Version, HandoverKind.Export, HandoverStatus.Running), new(HandoverKind.Export)));

        state.Move(Two, plan);

        Assert.Contains($"The imported server's stale data stays in {Data}.1.0.", plan.Changes!);
        Assert.Equal(["db: 2.0", "db.1.0: 1.0"], Contents());
        Assert.Null(new FileInfo(Data).LinkTarget);

        state.Revert(Two, plan);
        Assert.Equal(["db.1.0: 1.0", "db.2.0: 2.0"], Contents());
    }

    private static HostPlan PlanOf(string data, string state) =>
        new(Variables: new Dictionary<string, string> { ["ORIGIN_DATA"] = data }, State: [state]);

    private static void Fill(string folder, string text) =>
        File.WriteAllText(Directory.CreateDirectory(folder).FullName + "/file", text);

    private string[] Contents() =>
        [
            .. _host
                .GetDirectories()
                .OrderBy(folder => folder.Name)
                .Select(folder => $"{folder.Name}: {File.ReadAllText($"{folder}/file")}"),
        ];
}
