using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Model;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Files;
using VersionManager.TestNetwork;

namespace VersionManager.ProxyService.Tests.Guests;

/// <summary>An application's own user in a granted folder of root's.</summary>
public sealed class MappedFolderTests : IGuestGrants, IDisposable
{
    // Prints each call's error number, or 0. The numbered calls are openat2 and fchmodat2.
    private const string SetModes = """
        use Fcntl; require "syscall.ph";
        chdir "/srv/files" or die; my $mode = oct shift;
        sub report { print $_[0] ? 0 : $! + 0, " " }
        open(my $file, ">", my $name = "plain$mode") or die;
        report chmod($mode, $name);
        report chmod($mode, $file);
        report syscall(&SYS_fchmodat, -100, $name, $mode) == 0;
        report sysopen(my $new, "new$mode", O_CREAT | O_WRONLY, $mode);
        report sysopen(my $unnamed, ".", 0x400000 | O_DIRECTORY | O_WRONLY, $mode);
        report syscall(&SYS_mknodat, -100, my $node = "node$mode", 0100000 | $mode, 0) == 0;
        report syscall(437, -100, $name, my $how = pack("QQQ", O_CREAT, $mode, 0), 24) >= 0;
        report syscall(452, -100, $name, $mode, 0) == 0;
        report syscall(&SYS_openat, -100, $name, O_RDONLY, $mode) >= 0;
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("vmgrant").FullName;

    public event Action? Changed
    {
        add { }
        remove { }
    }

    public IReadOnlyList<GrantedPath> All => [new("app", FolderKind.Shared, _folder, "/srv/files", false, IsMount: false)];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    void IGuestGrants.MarkCreated(GrantedPath grant) => Assert.Fail("The folder exists.");

    public void Dispose() => FolderTree.Delete(_folder);

    [Fact]
    public async Task SetIdBits_ByAnyCall_AreRefused()
    {
        await using GuestNode node = await StartNodeAsync();
        Guest guest = await RunAsync(node, Isolation.Namespace);

        Assert.Equal("0 0 0 0 0 0 38 38 0", await node.ShellAsync(guest, $"perl -e '{SetModes}' 1755"));
        Assert.Equal("1 1 1 1 1 1 38 38 0", await node.ShellAsync(guest, $"perl -e '{SetModes}' 4755"));
        Assert.Equal("1 1 1 1 1 1 38 38 0", await node.ShellAsync(guest, $"perl -e '{SetModes}' 2755"));
        Assert.Equal("", Tool.Run("find", _folder, "-perm", "/6000", "-o", "!", "-user", "root"));
    }

    [Fact]
    public async Task SetIdBits_ThroughAGuestsKernel_AreRefused()
    {
        await using GuestNode node = await StartNodeAsync();
        Guest guest = await RunAsync(node, Isolation.Uml);

        await node.ShellAsync(guest, "cd /srv/files && touch a && ! chmod 6755 a");

        Assert.Equal("", Tool.Run("find", _folder, "-perm", "/6000"));
    }

    [Fact]
    public async Task SetGroupFolder_PassesItsBitOn_AndTakesAnArchive()
    {
        Tool.Run("chmod", "2775", _folder);
        await using GuestNode node = await StartNodeAsync();
        Guest guest = await RunAsync(node, Isolation.Namespace);

        await node.ShellAsync(guest, "cd /srv/files && mkdir -p a/b && tar -C /etc -c apt | tar -x && cp -r apt a");

        Assert.True(File.GetUnixFileMode($"{_folder}/a/b").HasFlag(UnixFileMode.SetGroup));
    }

    [Fact]
    public async Task FileSystem_WithoutMappedMounts_RefusesTheStartAndKeepsItsOwners()
    {
        Tool.Run("mount", "-t", "ramfs", "ramfs", _folder);
        try
        {
            await File.WriteAllTextAsync($"{_folder}/file", "data", Cancellation);
            await using GuestNode node = await StartNodeAsync();

            var error = await Assert.ThrowsAsync<GuestException>(() => RunAsync(node, Isolation.Namespace));

            Assert.Contains("chown -R", error.Message, StringComparison.Ordinal);
            Assert.Equal("", Tool.Run("find", _folder, "!", "-user", "root"));
        }
        finally
        {
            Tool.Run("umount", _folder);
        }
    }

    private static Task<Guest> RunAsync(GuestNode node, Isolation isolation) =>
        node.RunAsync(node.EchoRelease("1.0", isolation, manifest => manifest with { User = "@application" }), Cancellation);

    private Task<GuestNode> StartNodeAsync() => GuestNode.StartAsync(options: new GuestOptions { NodeId = "", Grants = this });
}
