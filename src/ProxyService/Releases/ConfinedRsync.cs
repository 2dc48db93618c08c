using System.Diagnostics;
using System.Text.Json;
using VersionManager.Guests.Launch;
using VersionManager.Kernel.Files;
using VersionManager.Kernel.Processes;
using VersionManager.Kernel.Tools;
using VersionManager.Kernel.Users;
using VersionManager.Storage;
using static Tmds.Linux.LibC;

namespace VersionManager.ProxyService.Releases;

/// <summary>
/// An rsync that reads what another node sends. It has no privileges and no network, sees no other process, and can write to one
/// folder. Whatever that node makes of it ends with it.
/// </summary>
internal sealed class ConfinedRsync : IAsyncDisposable
{
    private const uint Nobody = 65534;
    private const string Scratch = "16m";

    private static readonly EnumerationOptions Everything = new() { AttributesToSkip = 0 };

    private readonly string _target;
    private readonly string _plan;
    private readonly string _mountPoint;

    /// <summary>Starts an rsync.</summary>
    /// <param name="options">How the node runs it.</param>
    /// <param name="target">The folder that it may write to. Nothing in it may be of others.</param>
    /// <param name="basis">A folder that it may read; null for none.</param>
    /// <param name="socket">The socket by which its command reaches the daemon, in the options' folder.</param>
    /// <param name="arguments">Its arguments.</param>
    /// <exception cref="ToolMissingException">The node has no rsync.</exception>
    public ConfinedRsync(
        ConfinedRsyncOptions options,
        string target,
        string? basis,
        string socket,
        IReadOnlyList<string> arguments
    )
    {
        _target = target;
        string name = Guid.NewGuid().ToString("N");
        _plan = Path.Combine(options.RunFolder, name + ".json");
        _mountPoint = Directory.CreateDirectory(Path.Combine(options.RunFolder, name)).FullName;
        HostUser? user = HostUser.Find("nobody");
        (uint id, uint group) = (user?.Id ?? Nobody, user?.Group ?? Nobody);
        var launch = new LaunchPlan
        {
            MountPoint = _mountPoint,
            Scratch = Scratch,
            Hidden = options.Hidden,
            Binds =
            [
                new LaunchBind(target, target, ReadOnly: false),
                .. basis is null ? Array.Empty<LaunchBind>() : [new LaunchBind(basis, basis, ReadOnly: true)],
                new LaunchBind(socket, socket, ReadOnly: true),
                // By which rsync reaches the socket: it may be in a folder that rsync finds empty, such as /tmp.
                new LaunchBind(options.Daemon[0], options.Daemon[0], ReadOnly: true),
            ],
            Program = ToolRunner.Find("rsync"),
            Arguments = ["rsync", .. arguments],
            // RSYNC_OLD_ARGS stops rsync from matching each received name against all requested ones as patterns, which takes
            // quadratic time and rejects names such as a\[b]. Only files that match the manifest leave the target folder.
            // Unlike --trust-sender, the variable is harmless to an rsync that predates the check.
            Environment = ["PATH=/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/", "LC_ALL=C", "RSYNC_OLD_ARGS=1"],
            EnterRoot = true,
            Identity = [id, group],
        };
        AtomicFile.Write(_plan, JsonSerializer.SerializeToUtf8Bytes(launch, LaunchJson.Default.LaunchPlan));
        Give(new DirectoryInfo(target), id, group);
        File.SetUnixFileMode(socket, (UnixFileMode)0b110_110_110);
        Process = options.Tools.Start(
            "unshare",
            ["--net", "--ipc", "--uts", "--pid", "--kill-child", .. options.Daemon, "launch", _plan]
        );
    }

    /// <summary>The process that ends with rsync, and has its streams and its exit status.</summary>
    public Process Process { get; }

    /// <summary>Ends it, and everything that it has started. The folder is root's again.</summary>
    public async ValueTask DisposeAsync()
    {
        // With the first process of a namespace all others there end, and before anyone hears of its end.
        foreach (int child in RsyncWork.Children(Process.Id))
            ProcessCalls.Kill(child, SIGKILL);
        if (!Process.HasExited)
            Process.Kill();
        await Process.WaitForExitAsync(CancellationToken.None);
        Process.Dispose();
        Give(new DirectoryInfo(_target), 0, 0);
        File.Delete(_plan);
        Directory.Delete(_mountPoint);
    }

    /// <summary>Gives the files to a user. Links are never transferred, so any that rsync left are deleted.</summary>
    private static void Give(DirectoryInfo folder, uint user, uint group)
    {
        foreach (FileSystemInfo entry in folder.EnumerateFileSystemInfos("*", Everything))
        {
            if (entry.LinkTarget is not null)
                entry.Delete();
            else if (entry is DirectoryInfo below)
                Give(below, user, group);
            else
                FileOwner.TryGive(entry.FullName, user, group);
        }
        FileOwner.TryGive(folder.FullName, user, group);
    }
}

/// <summary>How a node runs an rsync that fetches.</summary>
/// <param name="Tools">Runs tools.</param>
/// <param name="Daemon">The daemon's own program and first arguments.</param>
/// <param name="RunFolder">A folder that only root can enter, for what does not outlive the daemon.</param>
/// <param name="Hidden">The folders that rsync finds empty.</param>
internal sealed record ConfinedRsyncOptions(
    ToolRunner Tools,
    IReadOnlyList<string> Daemon,
    string RunFolder,
    IReadOnlyList<string> Hidden
);
