using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Kernel.Files;
using VersionManager.Kernel.Users;
using VersionManager.ProxyService.Folders;
using VersionManager.ProxyService.Handovers;
using VersionManager.ProxyService.Tests.Fakes;

namespace VersionManager.ProxyService.Tests.Handovers;

public sealed class ReplicaFoldersTests : IAsyncLifetime
{
    private const UnixFileMode Closed = (UnixFileMode)0b111_101_000;

    private static readonly ReleaseKey Key = new("db", new Version(1, 0));

    private readonly DirectoryInfo _host = Directory.CreateTempSubdirectory("vm-replica-");
    private NodeHarness _node = null!;

    private FolderGrants Grants => _node.Get<FolderGrants>();

    private ReplicaFolders Folders => _node.Get<ReplicaFolders>();

    private string Data => Path.Combine(_host.FullName, "db");

    private HandoverRecord Record =>
        new(
            new("1", "db", Key.Version, HandoverKind.Import, HandoverStatus.Running),
            new(HandoverKind.Import, Plan: new(State: [Data]))
        );

    public async ValueTask InitializeAsync()
    {
        _node = await NodeHarness.StartAsync();
        await _node.PublishAsync(
            TestRelease.Of("db", "1.0", manifest => manifest with { State = [Data], User = "nobody" }),
            false
        );
        Write("db/data", "previous");
        Give("db", "nobody");
        File.SetUnixFileMode(Data, Closed);
        Grants.Grant("db", new FolderGrant(FolderKind.State, Data, Data, Version: Key.Version));
    }

    public async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        _host.Delete(recursive: true);
    }

    [Fact]
    public void CompleteImport_GivesTheDataPathToTheGuestsFolder()
    {
        Folders.BeginImport(Record);
        Write("db.incoming/data", "next");
        Assert.True(Folders.IsImportPending(Record));

        Folders.CompleteImport(Record);

        Assert.False(Folders.IsImportPending(Record));
        Assert.Equal(["db.replaced/data: previous", "db/data: next"], Contents());
        Assert.Equal([Data], Grants.StateOf(Key));
        Assert.Equal(Closed, File.GetUnixFileMode(Data));
    }

    [Fact]
    public void CompleteImport_AfterACrashBetweenTheRenames_Finishes()
    {
        Folders.BeginImport(Record);
        Write("db.incoming/data", "next");
        Directory.Move(Data, $"{Data}.replaced");

        Folders.CompleteImport(Record);

        Assert.Equal(["db.replaced/data: previous", "db/data: next"], Contents());
    }

    [Fact]
    public void RevertExport_Repeated_GivesTheDataPathBackOnce()
    {
        Folders.BeginExport(Record);
        Write("db/data", "next");

        Folders.RevertExport(Record);
        Folders.RevertExport(Record);

        Assert.Equal(["db.incoming/data: next", "db/data: previous"], Contents());
        Assert.Equal([Data], Grants.StateOf(Key));
    }

    [Fact]
    public void TryMerge_NameIsTaken_MovesTheOtherFilesAndReplacesNothing()
    {
        Write("db.replaced/data", "stale");
        Write("db.replaced/backups/a", "backup");
        Give("db.replaced", "nobody");

        Assert.False(Folders.TryMerge(Record, $"{Data}.replaced"));

        Assert.Equal(["db.replaced/data: stale", "db/backups/a: backup", "db/data: previous"], Contents());
    }

    [Fact]
    public void TryMerge_FolderOfAnotherUser_MovesNothing()
    {
        Write("db.replaced/secret", "root's");

        Assert.False(Folders.TryMerge(Record, $"{Data}.replaced"));

        Assert.Equal(["db.replaced/secret: root's", "db/data: previous"], Contents());
    }

    [Theory]
    [InlineData("db.incoming/a")]
    [InlineData("db.replaced")]
    public void RequireFree_NameIsTaken_Refuses(string name)
    {
        Write(name, "");

        Assert.Contains("exists already", Assert.Throws<RefusalException>(() => ReplicaFolders.RequireFree(Data)).Message);
    }

    private void Write(string name, string text)
    {
        string path = Path.Join(_host.FullName, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }

    private void Give(string name, string user) =>
        FileOwner.TryGive(Path.Join(_host.FullName, name), HostUser.Find(user)!.Id, HostUser.Find(user)!.Group);

    private IEnumerable<string> Contents() =>
        _host
            .EnumerateFiles("*", SearchOption.AllDirectories)
            .Select(file => $"{Path.GetRelativePath(_host.FullName, file.FullName)}: {File.ReadAllText(file.FullName)}")
            .Order(StringComparer.Ordinal);
}
