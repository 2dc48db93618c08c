using System.Diagnostics;
using System.Net.Sockets;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Launch;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Files;
using VersionManager.ProxyService.Folders;
using VersionManager.ProxyService.Tests.Fakes;

namespace VersionManager.ProxyService.Tests.Folders;

public sealed class FolderGrantsTests : IAsyncLifetime
{
    private static readonly ReleaseKey One = new("db", new Version(1, 0)),
        Two = new("db", new Version(2, 0));

    private NodeHarness _node = null!;

    private FolderGrants Grants => _node.Get<FolderGrants>();

    public async ValueTask InitializeAsync()
    {
        _node = await NodeHarness.StartAsync();
        foreach (string version in new[] { "1.0", "2.0" })
            await _node.PublishAsync(TestRelease.Of("db", version, manifest => manifest with { State = ["/data"] }), false);
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public void Delete_PlacedState_KeepsTheOperatorsFiles()
    {
        string folder = Filled("own");
        Grants.Grant("db", State(One, folder));
        Grants.Grant("db", State(One, folder));
        Assert.Equal([folder], Grants.StateOf(One));
        Assert.Equal(4, _node.Data.StateBytes(One));

        _node.Data.StorageOf(One).Delete();

        Assert.False(Grants.Has("db", State(One, folder)));
        Assert.Equal("data", File.ReadAllText(folder + "/file"));
    }

    [Theory]
    [InlineData(FolderKind.Shared, "/", "of the system")]
    [InlineData(FolderKind.Shared, "/var/lib", "own folder")]
    [InlineData(FolderKind.Shared, "/usr/bin/x", "of the system")]
    [InlineData(FolderKind.Shared, "/srv/../etc", "not an absolute")]
    [InlineData(FolderKind.Shared, "relative", "not an absolute")]
    [InlineData(FolderKind.Disk, "/var/lib/vmproxy/x", "own folder")]
    [InlineData(FolderKind.Socket, "/run/db.sock", "Guests need /run")]
    [InlineData(FolderKind.State, "/srv/db", "needs a version")]
    [InlineData((FolderKind)9, "/srv/db", "unknown")]
    public void Check_UnusablePath_SaysWhy(FolderKind kind, string path, string expected) =>
        AssertRefused(expected, () => Grants.Check("db", new FolderGrant(kind, path)));

    [Fact]
    public void Grant_SecondWriterOfAState_IsRefused()
    {
        string folder = Filled("own");
        Grants.Grant("db", State(One, folder));
        string alias = File.CreateSymbolicLink(At("alias"), folder).FullName;

        AssertRefused("state of db 1.0", () => Grants.Grant("db", State(Two, alias)));
        AssertRefused("state of db 1.0", () => Grants.Grant("db", State(Two, Filled("own/inner"))));
        AssertRefused("state of db 1.0", () => Grants.Grant("web", new FolderGrant(FolderKind.Shared, folder)));
        AssertRefused("already has", () => Grants.Grant("db", State(One, Filled("other"))));
    }

    [Fact]
    public void Grant_DiskWithAPlantedLink_IsRefused()
    {
        Directory.CreateDirectory(At("disk"));
        Directory.CreateSymbolicLink(At("disk/vmproxy-state"), Filled("other"));

        AssertRefused("is a link", () => Grants.Grant("db", new FolderGrant(FolderKind.Disk, At("disk"))));
        Assert.False(Directory.Exists(At("other/db")));
    }

    [Fact]
    public void Grant_DiskInsideAState_IsRefused()
    {
        string folder = Filled("disk/own");
        Grants.Grant("db", State(One, folder));

        AssertRefused("state of db 1.0", () => Grants.Grant("db", new FolderGrant(FolderKind.Disk, folder)));
        Assert.Equal([folder + "/file"], Directory.GetFileSystemEntries(folder));
        Grants.Grant("db", new FolderGrant(FolderKind.Disk, At("disk")));
    }

    [Fact]
    public void Grant_VersionWithData_IsRefused()
    {
        Fill(Grants.StateOf(One)[0]);

        AssertRefused("already has", () => Grants.Grant("db", State(One, Filled("own"))));
    }

    [Fact]
    public void MoveState_OwnFolder_BecomesTheOperatorsWithoutACopy()
    {
        string source = Fill(Grants.StateOf(One)[0]),
            target = At("new/place");
        FileStatus? before = FileStatus.Read(source, followsLink: true);
        AssertRefused("not empty", () => Grants.CheckMove(One, 0, Filled("full")));

        Grants.MoveState(One, 0, target);
        Grants.MoveState(One, 0, target);

        Assert.Equal(before, FileStatus.Read(target, followsLink: false));
        Assert.True(Grants.Has("db", State(One, target)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void FinishMoves_AfterACrash_FindsTheData(bool wasRenamed)
    {
        VersionStorage storage = _node.Data.StorageOf(One);
        string source = Fill(storage.Location(0)),
            target = At("place");
        File.CreateSymbolicLink(storage.Root + "/move.0", target);
        if (wasRenamed)
            Directory.Move(source, target);

        storage.FinishMoves();

        Assert.Equal([wasRenamed ? target : source], Grants.StateOf(One));
        Assert.Equal("data", File.ReadAllText(source + "/file"));
        Assert.Equal(["state"], Directory.GetFileSystemEntries(storage.Root).Select(Path.GetFileName));
    }

    [Theory]
    [InlineData("exec 3<file", false)]
    [InlineData("exec 3>>file", true)]
    public async Task FindHostUser_ShellInTheFolder_CountsOnlyIfItWrites(string command, bool counts)
    {
        string folder = Filled("own");
        Grants.Grant("db", State(One, folder));
        using Process shell = Process.Start(
            new ProcessStartInfo("/bin/sh", ["-c", command + "; echo open; read line"])
            {
                WorkingDirectory = folder,
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            }
        )!;
        await shell.StandardOutput.ReadLineAsync(NodeHarness.Cancellation);

        string? user = Grants.FindHostUser(One);

        shell.StandardInput.Close();
        await shell.WaitForExitAsync(NodeHarness.Cancellation);
        Assert.Equal(counts ? $"process {shell.Id} (sh) writes to {folder}/file" : null, user);
    }

    [Fact]
    public void Publish_SocketOfAHostProgram_IsReplacedOnlyOnceNobodyListens()
    {
        string path = Directory.CreateDirectory(At("s")).FullName + "/db.sock";
        (SocketLinks links, string target) = GrantSocket(path);
        using var server = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        // .NET deletes the name that it bound, so the socket gets a second one.
        server.Bind(new UnixDomainSocketEndPoint(path + "0"));
        server.Listen();
        Assert.True(FileSystemCalls.TryLink(path + "0", path));
        List<string> problems = [];

        links.Publish(_ => null, (_, problem) => problems.Add(problem));
        links.Publish(_ => 1, (_, problem) => problems.Add(problem));
        Assert.Contains("listens there", Assert.Single(problems), StringComparison.Ordinal);
        Assert.True(FileStatus.Read(path, followsLink: false)!.IsSocket);

        server.Dispose();
        // A child that another test forks may keep the socket for a moment.
        Assert.True(SpinWait.SpinUntil(IsPublished, NodeHarness.Patience));
        Grants.Revoke("db", new FolderGrant(FolderKind.Socket, path));
        Assert.Empty(Directory.GetFileSystemEntries(At("s")));

        bool IsPublished()
        {
            links.Publish(_ => 1, (_, _) => { });
            return new FileInfo(path).LinkTarget == target;
        }
    }

    [Fact]
    public void Publish_ListenerOfTheHost_IsASocketAtThePathUntilItCloses()
    {
        (SocketLinks links, _) = GrantSocket(At("s/db.sock"));
        string path = Directory.CreateDirectory(At("run/sockets/host")).FullName + "/listener";
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint(path));

        links.Publish(_ => 1, (_, problem) => Assert.Fail(problem), _ => path);
        Assert.Equal(FileStatus.Read(path, followsLink: false), FileStatus.Read(At("s/db.sock"), followsLink: false));

        links.Publish(_ => null, (_, problem) => Assert.Fail(problem));
        Assert.Empty(Directory.GetFileSystemEntries(At("s")));
    }

    [Fact]
    public void Publish_FolderReplacedByALink_DoesNotFollowIt()
    {
        (SocketLinks links, _) = GrantSocket(At("s/db.sock"));
        File.CreateSymbolicLink(At("s"), Directory.CreateDirectory(At("elsewhere")).FullName);
        List<string> problems = [];

        links.Publish(_ => 1, (_, problem) => problems.Add(problem));

        Assert.Contains("symbolic link", Assert.Single(problems), StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(At("elsewhere")));
    }

    private (SocketLinks Links, string Target) GrantSocket(string path)
    {
        Grants.Grant("db", new FolderGrant(FolderKind.Socket, path));
        var store = new GrantStore(_node.Data, _node.Clock);
        string target = HostFolders.SocketOf(At("run"), 1, Assert.Single(store.All));
        Directory.CreateDirectory(Path.GetDirectoryName(target)!);
        return (new SocketLinks(store, At("run")), target);
    }

    private string At(string name) => Path.Combine(_node.Root, name);

    private string Filled(string name) => Fill(At(name));

    private static string Fill(string folder)
    {
        File.WriteAllText(Directory.CreateDirectory(folder).FullName + "/file", "data");
        return folder;
    }

    private static FolderGrant State(ReleaseKey key, string folder) => new(FolderKind.State, folder, "/data", key.Version);

    private static void AssertRefused(string expected, Action action) =>
        Assert.Contains(expected, Assert.Throws<RefusalException>(action).Message, StringComparison.Ordinal);
}
