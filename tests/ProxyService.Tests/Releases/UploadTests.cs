using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Kernel.Tools;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Tests.Fakes;
using VersionManager.TestNetwork;

namespace VersionManager.ProxyService.Tests.Releases;

public sealed partial class UploadTests
{
    private static readonly TestRelease One = TestRelease.Of("router", "1.0", ("data/same", "the same"), ("data/other", "one"));
    private static readonly TestRelease Two = TestRelease.Of("router", "2.0", ("data/same", "the same"), ("data/other", "two"));

    [Fact]
    public async Task Publish_OfASecondVersion_SendsOnlyWhatIsNewAndSharesTheRest()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.PublishAsync(One, start: false);
        Assert.Equal(2, (await node.MissingAsync(Two)).Count);
        await node.PublishAsync(Two, start: false);
        string inodes = await new ToolRunner().CheckAsync(
            "stat",
            [
                "-c",
                "%i",
                Path.Combine(node.Data.Releases, "router/1.0/tree/data/same"),
                Path.Combine(node.Data.Releases, "router/2.0/tree/data/same"),
            ],
            cancellation: NodeHarness.Cancellation
        );
        Assert.Single(inodes.Split('\n', StringSplitOptions.RemoveEmptyEntries).Distinct());
        Assert.Empty(Directory.EnumerateFileSystemEntries(Path.Combine(node.Data.Uploads, "router")));
    }

    [Fact]
    public async Task Publish_WhileTheReleaseWithEqualFilesIsRemoved_KeepsThem()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.PublishAsync(One, start: false);
        IReadOnlyList<string> missing = await node.MissingAsync(Two);
        Assert.Equal(2, missing.Count);
        node.Releases.Remove(One.Key);
        await node.SendAsync("POST", "/v1/releases/router/2.0/files", Two.Upload(missing));
        await node.SendAsync("POST", "/v1/releases/router/2.0/commit", """{"start":false}""");
        Assert.NotNull(node.Releases.Find(Two.Key));
    }

    [Fact]
    public async Task Publish_OfEqualFilesWithOtherModes_GivesEachItsOwn()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.PublishAsync(
            TestRelease.Of("router", "1.0", ("bin/tool", "x"), ("data/tool", "x"), ("data/again", "x")),
            start: false
        );
        string tree = Path.Combine(node.Data.Releases, "router/1.0/tree");
        Assert.Equal("0755", FileModes.Text(File.GetUnixFileMode(Path.Combine(tree, "bin/tool"))));
        Assert.Equal("0644", FileModes.Text(File.GetUnixFileMode(Path.Combine(tree, "data/tool"))));
    }

    [Fact]
    public async Task Get_OfARelease_IsThePublishersBytes()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.PublishAsync(One, start: false);
        (HttpStatusCode status, byte[] body) = await node.SendAsync("GET", "/v1/releases/router/1.0");
        Assert.Equal(HttpStatusCode.OK, status);
        Assert.Equal(One.Bytes, body);
    }

    [Fact]
    public async Task Files_WithOtherContent_AreRefusedAndThoseBeforeAreKept()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.SendAsync("POST", "/v1/releases", One.Bytes);
        string[] digests = [.. One.Manifest.Files.Select(file => file.Sha256)];
        byte[] tampered = One.Upload(digests);
        tampered[^1] ^= 1;
        Problem problem = await node.RefusalAsync("POST", "/v1/releases/router/1.0/files", tampered);
        Assert.Equal(ProblemCode.ReleaseTampered, problem.Code);
        Assert.Contains(One.Manifest.Files[^1].Path, problem.Title, StringComparison.Ordinal);
        problem = await node.RefusalAsync("POST", "/v1/releases/router/1.0/commit", """{"start":false}""");
        Assert.Contains("1 files of the release were not sent", problem.Title, StringComparison.Ordinal);
        Assert.Empty(node.Releases.All);
        Assert.Equal([digests[^1]], await node.MissingAsync(One));
    }

    [Fact]
    public async Task Files_OfAnUploadWhichAnotherOneReplaces_AreRefusedAsAConflict()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        TestRelease large = TestRelease.Of("router", "1.0", ("data/large", new string('x', 100_000)));
        byte[] files = large.Upload(await node.MissingAsync(large));
        var connection = new Pipe();
        Task<HttpResponseMessage> upload = node.Client.PostAsync(
            "/v1/releases/router/1.0/files",
            new StreamContent(connection.Reader.AsStream()),
            NodeHarness.Cancellation
        );
        await connection.Writer.WriteAsync(files.AsMemory(0, 50_000), NodeHarness.Cancellation);
        string digest = large.Manifest.Files.Single(file => file.Path == "data/large").Sha256;
        await Wait.UntilAsync(() => Directory.GetFiles(Blobs(node), $"{digest}*").Length > 0, () => "The file has not begun.");
        await node.MissingAsync(TestRelease.Of("router", "1.0", ("data/other", "of another operator")));
        await connection.Writer.WriteAsync(files.AsMemory(50_000), NodeHarness.Cancellation);
        await connection.Writer.CompleteAsync();
        using HttpResponseMessage answer = await upload;
        Assert.Equal(HttpStatusCode.Conflict, answer.StatusCode);
        Assert.Contains(
            "being published to this node at the same time",
            await answer.Content.ReadAsStringAsync(NodeHarness.Cancellation),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(-1, "ended too early")]
    [InlineData(1, "no file with the SHA-256 '00'")]
    [InlineData(32, "no file with the SHA-256 '0000")]
    public async Task Files_ThatEndInTheWrongPlace_AreRefusedAndNothingHalfIsKept(int more, string because)
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.SendAsync("POST", "/v1/releases", One.Bytes);
        byte[] files = One.Upload(One.Manifest.Files.Select(file => file.Sha256));
        Array.Resize(ref files, files.Length + more);
        Problem problem = await node.RefusalAsync("POST", "/v1/releases/router/1.0/files", files);
        Assert.Equal(ProblemCode.InvalidRequest, problem.Code);
        Assert.Contains(because, problem.Title, StringComparison.Ordinal);
        Assert.Equal(more < 0 ? 1 : 0, (await node.MissingAsync(One)).Count);
        Assert.All(Directory.GetFiles(Blobs(node)), blob => Assert.Equal(64, Path.GetFileName(blob).Length));
    }

    [Fact]
    public async Task Files_WhoseSenderGoesAway_AreKeptAsFarAsTheyCame()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.SendAsync("POST", "/v1/releases", One.Bytes);
        string[] digests = [.. One.Manifest.Files.Select(file => file.Sha256)];
        byte[] files = One.Upload(digests);
        using (var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified))
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(node.Socket), NodeHarness.Cancellation);
            string head = $"POST /v1/releases/router/1.0/files HTTP/1.1\r\nHost: x\r\nContent-Length: {files.Length}\r\n\r\n";
            await socket.SendAsync((byte[])[.. Encoding.ASCII.GetBytes(head), .. files[..^1]], NodeHarness.Cancellation);
            // The last file has begun.
            await node.UntilAsync(() => Directory.GetFiles(Blobs(node)).Length == digests.Length);
        }
        await node.UntilAsync(() => Directory.GetFiles(Blobs(node)).Length == digests.Length - 1);
        Assert.Equal([digests[^1]], await node.MissingAsync(One));
        await node.PublishAsync(One, start: false);
        Assert.Single(node.Releases.All);
    }

    [Fact]
    public async Task Publish_AfterAPowerFailureTookContent_AsksForItAgain()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.SendAsync("POST", "/v1/releases", One.Bytes);
        string first = One.Manifest.Files[0].Sha256;
        await node.SendAsync("POST", "/v1/releases/router/1.0/files", One.Upload(first));
        await File.WriteAllBytesAsync(Path.Combine(Blobs(node), first), [], NodeHarness.Cancellation);
        Assert.Contains(first, await node.MissingAsync(One));
    }

    [Fact]
    public async Task Publish_OfAnExpiredRelease_IsRefused()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        TestRelease expired = TestRelease.Of("router", "1.0", m => m with { Expires = node.Clock.GetUtcNow() });
        Assert.Equal(ProblemCode.ReleaseExpired, (await node.RefusalAsync("POST", "/v1/releases", expired.Bytes)).Code);
    }

    [Fact]
    public async Task Publish_OfAMalformedManifest_NamesTheFieldsAndChangesNothing()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        string manifest = Encoding.UTF8.GetString(One.Bytes).Replace("\"user\"", "\"userr\"", StringComparison.Ordinal);
        Problem problem = await node.RefusalAsync("POST", "/v1/releases", manifest);
        Assert.Equal(ProblemCode.InvalidRelease, problem.Code);
        Assert.Contains("userr: is not a field of the format. Did you mean \"user\"?", problem.Detail, StringComparison.Ordinal);
        Assert.Empty(Directory.EnumerateFileSystemEntries(node.Data.Uploads));
    }

    [Fact]
    public async Task Publish_AfterADaemonWasKilledHalfWay_GoesOn()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.SendAsync("POST", "/v1/releases", One.Bytes);
        string first = One.Manifest.Files[0].Sha256;
        await node.SendAsync("POST", "/v1/releases/router/1.0/files", One.Upload(first));
        await using NodeHarness next = await node.KilledAndStartedAgainAsync();
        Assert.Empty(next.Releases.All);
        Assert.DoesNotContain(first, await next.MissingAsync(One));
        await next.PublishAsync(One, start: false);
        Assert.Single(next.Releases.All);
    }

    [Theory]
    [InlineData(6, true)]
    [InlineData(8, false)]
    public async Task Upload_ThatNobodyFinishes_IsRemovedAfterAWeek(int days, bool isKept)
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.SendAsync("POST", "/v1/releases", One.Bytes);
        string staging = One.Key.Below(node.Data.Uploads);
        foreach (string folder in new[] { Blobs(node), staging })
            Directory.SetLastWriteTimeUtc(folder, DateTime.UtcNow.AddDays(-days));
        await using NodeHarness next = await node.KilledAndStartedAgainAsync();
        Assert.Equal(isKept, Directory.Exists(One.Key.Below(next.Data.Uploads)));
    }

    [Fact]
    public async Task Publish_OfADamagedReleaseAgain_RepairsIt()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.PublishAsync(One, start: false);
        await File.WriteAllTextAsync(
            Path.Combine(node.Data.Releases, "router/1.0/tree/data/other"),
            "two",
            NodeHarness.Cancellation
        );
        await node.PublishAsync(One, start: false);
        Release release = node.Releases.Require(One.Key);
        Assert.Empty(await TreeVerifier.FindFaultsAsync(release.Tree, release.Manifest, NodeHarness.Cancellation));
    }

    [Fact]
    public async Task Publish_OfADamagedReleaseThatRuns_LeavesTheGuestItsTree()
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        await node.RunAsync(One);
        string tree = node.Releases.Require(One.Key).Tree;
        await File.WriteAllTextAsync(Path.Combine(tree, "data/other"), "two", NodeHarness.Cancellation);
        // As the guest's mount: it stays with the folder, wherever that is moved.
        using SafeFileHandle guest = OpenFolder(tree);
        await node.PublishAsync(One, start: false);
        string seen = $"/proc/self/fd/{guest.DangerousGetHandle()}";
        Assert.Equal("two", await File.ReadAllTextAsync(seen + "/data/other", NodeHarness.Cancellation));
        Assert.Equal("one", await File.ReadAllTextAsync(Path.Combine(tree, "data/other"), NodeHarness.Cancellation));

        // A second time, the guest still has the first tree.
        await File.WriteAllTextAsync(Path.Combine(tree, "data/other"), "too", NodeHarness.Cancellation);
        await node.PublishAsync(One, start: false);
        Assert.Equal("two", await File.ReadAllTextAsync(seen + "/data/other", NodeHarness.Cancellation));

        // The next guest has the new one, and nothing is left of the old.
        node.Guests.End(One.Key, "it ended with status 1.");
        await node.UntilAsync(() => node.Guests.Boots == 2 && node.Version(One.Key)!.State == AppVersionState.Running);
        Assert.False(File.Exists(seen + "/data/other"));
    }

    private static SafeFileHandle OpenFolder(string path)
    {
        const int readOnlyCloseOnExec = 0x80000;
        return Open(path, readOnlyCloseOnExec);
    }

    [LibraryImport("libc", EntryPoint = "open", StringMarshalling = StringMarshalling.Utf8)]
    private static partial SafeFileHandle Open(string path, int flags);

    [Fact]
    public async Task Publish_OnAFullDisk_FailsAndKeepsNothingHalf()
    {
        using var disk = new SmallDisk(kilobytes: 1024);
        await using NodeHarness node = await NodeHarness.StartAsync(
            Directory.CreateDirectory(Path.Combine(disk.Folder, "node")).FullName,
            new FakeGuestHost()
        );
        TestRelease tooLarge = TestRelease.Of("router", "1.0", ("data/large", new string('x', 2 << 20)));
        Assert.Equal(ProblemCode.DiskFull, (await node.RefusalAsync("POST", "/v1/releases", tooLarge.Bytes)).Code);

        // It fits, until something else fills the disk.
        TestRelease large = TestRelease.Of("router", "1.0", ("data/large", new string('x', 512 << 10)));
        IReadOnlyList<string> missing = await node.MissingAsync(large);
        disk.Fill();
        Problem problem = await node.RefusalAsync("POST", "/v1/releases/router/1.0/files", large.Upload(missing));
        Assert.Equal(ProblemCode.DiskFull, problem.Code);
        Assert.DoesNotContain(Directory.GetFiles(Blobs(node)), blob => Path.GetFileName(blob).Length != 64);
        disk.Free();
        await node.PublishAsync(large, start: false);
    }

    private static string Blobs(NodeHarness node) => Path.Combine(node.Data.Uploads, "router/1.0/blobs");

    [Theory]
    [InlineData("GET", "/v1/releases/router/9.0", ProblemCode.ReleaseNotFound)]
    [InlineData("GET", "/v1/releases/Router/1.0", ProblemCode.InvalidRequest)]
    [InlineData("GET", "/v1/releases/router/x", ProblemCode.InvalidRequest)]
    [InlineData("POST", "/v1/releases/router/1.0/files", ProblemCode.ReleaseNotFound)]
    [InlineData("POST", "/v1/releases/router/1.0/commit", ProblemCode.ReleaseNotFound)]
    public async Task AnyRequest_ForAnUnknownRelease_IsRefused(string method, string path, ProblemCode code)
    {
        await using NodeHarness node = await NodeHarness.StartAsync();
        Assert.Equal(code, (await node.RefusalAsync(method, path, """{"start":true}""")).Code);
    }
}
