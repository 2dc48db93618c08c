using VersionManager.Contracts;
using VersionManager.Guests.Launch;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Files;
using VersionManager.ProxyService.Health;
using VersionManager.ProxyService.Tests.Fakes;
using VersionManager.ProxyService.Tests.Guests;

namespace VersionManager.ProxyService.Tests.Health;

public sealed class FileRescueTests
{
    [Theory]
    [InlineData("/v1/versions/shop/1.0/stop", """{"obsolete":false,"drainSeconds":0,"force":true}""")]
    [InlineData("/v1/handovers/shop", """{"kind":"Restart"}""")]
    public async Task Stop_ByACommandThatMissedTheFiles_SavesThem(string route, string request)
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunAsync(HealthNode.One);
        await node.AdvanceUntilAsync(() => node.HealthOf(HealthNode.One) is { IsRunning: true });
        string layers = $"{node.Root}/layers",
            photo = Directory.CreateDirectory($"{layers}/0/upper/srv").FullName + "/photo";
        File.CreateSymbolicLink($"{layers}/0/mount", "/");
        await File.WriteAllTextAsync(photo, "data", NodeHarness.Cancellation);
        File.SetLastWriteTimeUtc(photo, node.Clock.GetUtcNow().UtcDateTime.AddDays(1));
        node.Guests.Hold = _ => new HeldFiles(FolderHandle.Open(layers)!);

        await node.SendAsync("POST", route, request);

        await node.AdvanceUntilAsync(() => node.Get<FileRescue>().Warnings.Any());
        string saved = Assert.Single(Directory.GetDirectories($"{node.Data.Root}/shared/shop"));
        await node.UntilAsync(() => File.Exists($"{saved}/srv/photo"));
    }

    [Fact]
    public async Task Save_TemporaryFoldersOfAStoppedGuest_KeepsUploadsOnly()
    {
        await using GuestNode node = await GuestNode.StartAsync();
        Guest guest = await node.RunAsync(
            node.EchoRelease("1.0", Isolation.Namespace, manifest => manifest with { Scratch = ["/srv/tmp", "/srv/work"] }),
            NodeHarness.Cancellation
        );
        await node.ShellAsync(
            guest,
            "for f in /tmp/uploads/a /tmp/sess_1 /var/tmp/b /srv/tmp/uploads/c /srv/tmp/pids/server.pid /srv/tmp/cache/d "
                + "/srv/work/e; do mkdir -p $(dirname $f) && echo data >$f || exit; done"
        );
        string saved = $"{node.Folder}/saved";

        using HeldFiles held = HeldFiles.Of(guest)!;
        await node.ShellAsync(guest, "echo data >/srv/tmp/uploads/late");
        await node.Guests.StopAsync(guest, TimeSpan.FromSeconds(1), NodeHarness.Cancellation);
        held.Save(default, saved, maximalBytes: 1 << 20);

        Assert.Equal(
            ["/srv/tmp/uploads/c", "/srv/tmp/uploads/late", "/tmp/uploads/a", "/var/tmp/b"],
            Directory
                .GetFiles(saved, "*", SearchOption.AllDirectories)
                .Select(file => file[saved.Length..])
                .Where(VolatileFiles.IsTemporary)
                .Order(StringComparer.Ordinal)
        );
        Assert.False(Directory.Exists($"{saved}/srv/work"));
        Assert.Empty(Directory.GetFileSystemEntries(Path.GetDirectoryName(guest.Folders.Scratch)!));
    }
}
