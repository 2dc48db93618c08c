using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Folders;
using VersionManager.ProxyService.Handovers;
using VersionManager.ProxyService.Tests.Fakes;

namespace VersionManager.ProxyService.Tests.Handovers;

public sealed class ExportedStateTests : IAsyncLifetime
{
    private const UnixFileMode Closed = (UnixFileMode)0b111_101_000;

    private static readonly ReleaseKey Imported = new("db", new Version(1, 0)),
        Later = new("db", new Version(2, 0));

    private readonly DirectoryInfo _host = Directory.CreateTempSubdirectory("vm-export-");
    private NodeHarness _node = null!;

    private FolderGrants Grants => _node.Get<FolderGrants>();

    private ExportedState State => _node.Get<ExportedState>();

    private string Data => Path.Combine(_host.FullName, "db");

    private HostPlan Plan => new(State: [Data], SetAside: true);

    public async ValueTask InitializeAsync()
    {
        _node = await NodeHarness.StartAsync();
        foreach (string version in new[] { "1.0", "2.0" })
            await _node.PublishAsync(TestRelease.Of("db", version, manifest => manifest with { State = ["/data"] }), false);
        Fill(Data, "stale");
        File.SetUnixFileMode(Data, Closed);
        Grants.Grant("db", new FolderGrant(FolderKind.State, Data, "/data", Version: Imported.Version));
        Fill(Grants.StateOf(Later)[0], "fresh");
        var table = _node.Get<HandoverTable>();
        table.Save(
            new(
                new("1", "db", Imported.Version, HandoverKind.Import, HandoverStatus.Running),
                new HandoverRequest(HandoverKind.Import)
            )
        );
        table.End("db");
    }

    public async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        _host.Delete(recursive: true);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Move_ToTheImportedPath_KeepsBothCopiesAndCanBeReverted(bool isImportedRemoved)
    {
        if (isImportedRemoved)
            _node.Data.StorageOf(Imported).Delete();
        Assert.Contains($"The stale data in {Data} is renamed to {Data}.1.0.", State.Plan(Later, Plan).Changes!);

        // The second round starts where a failed export has left the data.
        for (int round = 0; round < 2; round++)
        {
            State.Plan(Later, Plan);
            State.Move(Later, Plan);
            State.Move(Later, Plan);
            Assert.Equal(["db: fresh", "db.1.0: stale"], Contents());
            Assert.Equal([Data], Grants.StateOf(Later));
            Assert.Equal(Closed, File.GetUnixFileMode(Data));

            State.Revert(Later, Plan);
            State.Revert(Later, Plan);
            Assert.Equal(["db: stale", "db.2.0: fresh"], Contents());
            Assert.Equal([Data + ".2.0"], Grants.StateOf(Later));
            Assert.Equal(isImportedRemoved ? null : 0, Grants.IndexOfState(Imported, Data));
        }
    }

    [Fact]
    public void Revert_AfterACrashBetweenTheRenames_GivesThePathBack()
    {
        Grants.MoveState(Imported, 0, Data + ".1.0");

        State.Revert(Later, Plan);

        Assert.Equal(["db: stale"], Contents());
        Assert.Equal("fresh", File.ReadAllText(Grants.StateOf(Later)[0] + "/file"));
    }

    [Theory]
    [InlineData(".1.0", true, "exists already")]
    [InlineData(".2.0", true, "not empty")]
    [InlineData(".other", null, "has the state of db 1.0")]
    public void Plan_WithAFolderInTheWay_IsRefused(string suffix, bool? setAside, string expected)
    {
        Fill(Data + suffix, "other");

        var error = Assert.Throws<RefusalException>(() => State.Plan(Later, Plan with { SetAside = setAside }));

        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Move_ThroughRootsLinkToAServicesLink_LeavesItsTarget()
    {
        string link = Path.Combine(_host.FullName, "link");
        Fill(Data + ".other", "other");
        File.CreateSymbolicLink(link, Data + ".other");
        if (Environment.IsPrivilegedProcess)
            Assert.Equal(0, ChangeLinkOwner(link));
        File.CreateSymbolicLink(link + ".root", link);

        var error = Assert.Throws<RefusalException>(() => State.Move(Later, Plan with { State = [link + ".root"] }));

        Assert.Contains("root does not own", error.Message, StringComparison.Ordinal);
        Assert.Equal(["db: stale", "db.other: other", "link: other", "link.root: other"], Contents());
    }

    private static int ChangeLinkOwner(string link)
    {
        using var chown = System.Diagnostics.Process.Start("chown", ["-h", "105", link]);
        chown.WaitForExit();
        return chown.ExitCode;
    }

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
