using System.Diagnostics;
using VersionManager.Kernel.Files;
using VersionManager.Kernel.Tools;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Tests.Guests;

namespace VersionManager.ProxyService.Tests.Releases;

/// <summary>What another node could do that has got hold of the rsync which reads its bytes.</summary>
public sealed class ConfinedRsyncTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("vmproxy-test-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task Program_ThatRsyncRuns_CanWriteToTheTargetAndNothingElse()
    {
        string run = Folder("run"),
            target = Folder("state/incoming/partial"),
            socket = Path.Combine(run, "sync.sock"),
            program = Path.Combine(target, "program");
        await File.WriteAllTextAsync(socket, "", TestContext.Current.CancellationToken);
        await File.WriteAllTextAsync(Path.Combine(_root, "state/secret"), "", TestContext.Current.CancellationToken);
        await File.WriteAllTextAsync(
            program,
            // rsync ends when the program closes its output.
            $"""
            #!/bin/sh
            cd '{target}'
            ln -s /etc passage
            (
                id -u
                ls '{_root}/state'
                grep -E '^(NoNewPrivs|Seccomp):' /proc/self/status
                grep -c : /proc/net/dev
                ls /proc | grep -c '^[0-9]'
                touch /etc/written 2>/dev/null || echo refused
            ) >said
            """,
            TestContext.Current.CancellationToken
        );
        File.SetUnixFileMode(program, (UnixFileMode)0b111_101_101);
        var options = new ConfinedRsyncOptions(new ToolRunner(), [DaemonBinary.Path], run, [Path.Combine(_root, "state"), run]);
        await using (var rsync = new ConfinedRsync(options, target, null, socket, ["-e", program, "node::all/", target]))
        {
            Process process = rsync.Process;
            process.StandardInput.Close();
            string error = await process.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
            await process.WaitForExitAsync(TestContext.Current.CancellationToken);
            Assert.Contains("rsync", error, StringComparison.Ordinal);
        }
        string[] said = await File.ReadAllLinesAsync(Path.Combine(target, "said"), TestContext.Current.CancellationToken);
        Assert.Equal(["65534", "incoming", "NoNewPrivs:\t1", "Seccomp:\t2", "1"], said[..5]);
        // rsync, the program, and what lists them.
        Assert.InRange(int.Parse(said[5], System.Globalization.CultureInfo.InvariantCulture), 1, 6);
        Assert.Equal("refused", said[6]);
        // What it left is root's, and leads nowhere.
        Assert.Equal(0u, FileOwner.Of(Path.Combine(target, "said")));
        Assert.False(Path.Exists(Path.Combine(target, "passage")));
        Assert.Equal([socket], Directory.GetFileSystemEntries(run));
    }

    private string Folder(string path) => Directory.CreateDirectory(Path.Combine(_root, path)).FullName;
}
