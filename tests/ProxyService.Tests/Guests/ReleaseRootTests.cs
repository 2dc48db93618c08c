using System.Formats.Tar;
using System.Text;
using VersionManager.Contracts;
using VersionManager.Contracts.Releases;
using VersionManager.Guests.Launch;
using VersionManager.Guests.Model;
using VersionManager.Guests.Registry;
using VersionManager.TestNetwork;

namespace VersionManager.ProxyService.Tests.Guests;

/// <summary>Guests whose root file system comes with the release.</summary>
public sealed class ReleaseRootTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Guest_OfAReleaseWithARoot_RunsThereAndSeesNoFileOfItsNode()
    {
        await using GuestNode node = await GuestNode.StartAsync();
        GuestSpec spec = Release(node, "web");
        Guest guest = await node.RunAsync(spec, Cancellation);

        Assert.Equal("hello", await node.AskAsync(guest, TransportProtocol.Tcp, "hello"));
        Assert.Equal(
            "web 4711 app bin dev etc proc run srv sys tmp usr",
            await node.ShellAsync(guest, "echo $(id -un; id -u; ls /)")
        );
        Assert.Equal(
            await File.ReadAllTextAsync("/etc/hosts", Cancellation),
            await node.ShellAsync(guest, "cat /etc/hosts") + "\n"
        );
        // The folder belongs to the user of the guest's root, whom the node need not know.
        Assert.Equal("kept", await node.ShellAsync(guest, "echo kept >/srv/state/file; cat /srv/state/file"));
        // By the agent's own program, which has its C library with it.
        CommandResult named = await node.Guests.RunAsync(
            guest,
            GuestCommand.Run(["sh", "-c", "echo named"], TimeSpan.FromSeconds(20)) with
            {
                Identity = new CommandIdentity("migration", "first"),
            },
            Cancellation
        );
        Assert.Equal((0, "named\n"), (named.ExitCode, named.Output));
        await node.ShellAsync(guest, "/run/vm/lib/ld-linux* --library-path /run/vm/lib /usr/local/bin/vmproxy register tcp/7000");
        Assert.Equal("app", node.Ports.Owners[ManagedPort.Parse("tcp/7000")]);

        await node.ShellAsync(guest, "rm -f /tmp/x; echo changed >/tmp/x");
        await node.Guests.StopAsync(guest, TimeSpan.FromSeconds(5), Cancellation);
        node.AssertNothingLeft(guest.Slot);
        guest = await node.RunAsync(spec, Cancellation);
        Assert.Equal("kept", await node.ShellAsync(guest, "ls /tmp; cat /srv/state/file"));
    }

    [Fact]
    public async Task Boot_WithAUserThatTheRootDoesNotHave_SaysSo()
    {
        await using GuestNode node = await GuestNode.StartAsync();
        GuestException error = await Assert.ThrowsAsync<GuestException>(() =>
            node.Guests.BootAsync(Release(node, "daemon"), Cancellation)
        );
        Assert.Contains("the release's root has no such user", error.Message, StringComparison.Ordinal);
        Assert.Empty(node.Guests.Guests);
    }

    [Fact]
    public async Task Boot_WithAnotherIsolation_IsRefused()
    {
        await using GuestNode node = await GuestNode.StartAsync();
        GuestSpec spec = Release(node, "web") with { Isolation = Isolation.Uml };
        GuestException error = await Assert.ThrowsAsync<GuestException>(() => node.Guests.BootAsync(spec, Cancellation));
        Assert.Contains("need the isolation 'namespace'", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Boot_OfADamagedArchive_SaysSoAndLeavesNothing()
    {
        await using GuestNode node = await GuestNode.StartAsync();
        GuestSpec spec = Release(node, "web");
        await File.WriteAllTextAsync(Path.Combine(spec.ReleaseTree, spec.Manifest.Root!), "no archive", Cancellation);
        GuestException error = await Assert.ThrowsAsync<GuestException>(() => node.Guests.BootAsync(spec, Cancellation));
        Assert.Contains("'root.tar' of the release, cannot be unpacked", error.Message, StringComparison.Ordinal);
        Assert.Equal(["tree"], Directory.GetFileSystemEntries(Path.GetDirectoryName(spec.ReleaseTree)!).Select(Path.GetFileName));
    }

    [Fact]
    public async Task Boot_AfterAnInterruptedCopy_SeedsStateExactlyOnce()
    {
        await using GuestNode node = await GuestNode.StartAsync();
        GuestSpec spec = Release(node, "web", new PaxTarEntry(TarEntryType.RegularFile, "srv/state/initial"));
        Directory.CreateDirectory(Path.Combine(GuestFolders.Versions(node.Options, "app"), "1.0/seed/partial"));

        Guest guest = await node.RunAsync(spec, Cancellation);
        Assert.Equal("initial", await node.ShellAsync(guest, "ls /srv/state; rm -f /srv/state/initial"));
        await node.Guests.StopAsync(guest, TimeSpan.FromSeconds(5), Cancellation);
        Assert.Equal("", await node.ShellAsync(await node.RunAsync(spec, Cancellation), "ls /srv/state"));
    }

    [Fact]
    public async Task Boot_WithARootUnpackedBy139efe0_UnpacksItAgainForRootOnly()
    {
        await using GuestNode node = await GuestNode.StartAsync();
        GuestSpec spec = Release(node, "web", new PaxTarEntry(TarEntryType.RegularFile, "srv/dev/kept"));
        string release = Path.GetDirectoryName(spec.ReleaseTree)!;
        Directory.CreateDirectory(release + "/root/srv/dev");

        Assert.Equal("kept", await node.ShellAsync(await node.RunAsync(spec, Cancellation), "ls /srv/dev"));
        Assert.False(Directory.Exists(release + "/root"));
        Assert.Equal((UnixFileMode)0b111_000_000, File.GetUnixFileMode(release + "/unpacked"));
    }

    [Fact]
    public async Task Boot_WithAbsoluteLinksAtMountPoints_FollowsNoneOnTheNode()
    {
        await using GuestNode node = await GuestNode.StartAsync();
        string outside = Directory.CreateDirectory(node.Folder + "/outside").FullName;
        await File.WriteAllTextAsync(outside + "/ptmx", "the node's", Cancellation);
        GuestSpec spec = Release(
            node,
            "root",
            Link("dev", ""),
            Link("run/vm", ""),
            Link("srv/state", ""),
            Link("etc/hosts", "/hosts")
        );

        Assert.Equal("hosts", await node.ShellAsync(await node.RunAsync(spec, Cancellation), "ls /srv/state/"));
        Assert.Equal(
            "the node's",
            await File.ReadAllTextAsync(Assert.Single(Directory.GetFileSystemEntries(outside)), Cancellation)
        );

        TarEntry Link(string name, string below) =>
            new PaxTarEntry(TarEntryType.SymbolicLink, name) { LinkName = outside + below };
    }

    [Fact]
    public async Task Boot_OfAnArchiveBeyondTheSizeLimit_IsRefused()
    {
        await using GuestNode node = await GuestNode.StartAsync();
        GuestSpec spec = Release(node, "web");
        Tool.Run("truncate", "--size=33G", node.Folder + "/large");
        Tool.Run("tar", "--sparse", "-czf", spec.ReleaseTree + "/root.tar", "-C", node.Folder, "large");

        GuestException error = await Assert.ThrowsAsync<GuestException>(() => node.Guests.BootAsync(spec, Cancellation));
        Assert.Contains("limit of 32 GiB", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Guest_InFoldersWithSpecialCharacters_RunsAndIsFound()
    {
        await using GuestNode node = await GuestNode.StartAsync(folderPrefix: @"vm ö,a:b=\t");
        Guest guest = await node.RunAsync(Release(node, "web"), Cancellation);
        Assert.Contains(guest.Record.Process!.Id, GuestProcesses.Find(guest.Folders.MountPoint));
    }

    // A root that has busybox and one user.
    private static GuestSpec Release(GuestNode node, string user, params TarEntry[] more)
    {
        var manifest = new ReleaseManifest
        {
            Application = "app",
            Version = new Version(1, 0),
            Root = "root.tar",
            Start = ["/bin/busybox", "nc", "-ll", "-p", "7000", "-e", "/bin/cat"],
            User = user,
            State = ["/srv/state"],
        };
        GuestSpec spec = node.Release(manifest, Isolation.Namespace);
        using TarWriter root = new(File.Create(Path.Combine(spec.ReleaseTree, manifest.Root)));
        Add("bin/busybox", File.ReadAllBytes("/bin/busybox"), executable: true);
        foreach (string tool in new[] { "cat", "id", "ls", "rm", "sh" })
            root.WriteEntry(new PaxTarEntry(TarEntryType.SymbolicLink, "bin/" + tool) { LinkName = "busybox" });
        Add("etc/passwd", Encoding.ASCII.GetBytes("root:x:0:0::/:/bin/sh\nweb:x:4711:4711::/srv:/bin/sh\n"));
        Add("etc/group", Encoding.ASCII.GetBytes("root:x:0:\nweb:x:4711:\n"));
        Array.ForEach(more, root.WriteEntry);
        return spec;

        void Add(string path, byte[] content, bool executable = false) =>
            root.WriteEntry(
                new PaxTarEntry(TarEntryType.RegularFile, path)
                {
                    DataStream = new MemoryStream(content),
                    Mode = (UnixFileMode)(executable ? 0b111_101_101 : 0b110_100_100),
                }
            );
    }
}
