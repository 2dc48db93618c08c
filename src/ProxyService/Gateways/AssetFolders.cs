using System.Threading.Channels;
using VersionManager.Contracts.Releases;
using VersionManager.Hosting;
using VersionManager.Kernel.Files;
using VersionManager.ProxyService.Releases;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Gateways;

/// <summary>Gives gateways the assets of every stored release, whose other files they must not read.</summary>
internal sealed class AssetFolders(ReleaseStore store, GatewayFolders folders, TimeProvider clock, ILogger<AssetFolders> log)
    : SupervisedLoop(clock)
{
    private const string SourceFile = "source";
    private const int MaxOrphans = 2;
    private const UnixFileMode Readable =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;
    private const UnixFileMode Listable =
        Readable | UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    // Browsers still show the pages of a version that has just been rolled back or retired.
    private static readonly TimeSpan Grace = TimeSpan.FromHours(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, long> _orphans = [];
    private readonly Channel<bool> _pending = Channel.CreateBounded<bool>(1);

    /// <inheritdoc/>
    protected override TimeSpan LongestPause => TimeSpan.FromMinutes(1);

    /// <inheritdoc/>
    public override Task StartAsync(CancellationToken cancellationToken)
    {
        store.Changed += Update;
        Update();
        return base.StartAsync(cancellationToken);
    }

    /// <inheritdoc/>
    protected override async Task TurnAsync(CancellationToken stoppingToken)
    {
        await _pending.Reader.ReadAsync(stoppingToken);
        await Task.Delay(LongestPause, Clock, stoppingToken);
        Update();
    }

    /// <inheritdoc/>
    protected override void ReportFailure(Exception exception, int inARow) => GatewayLog.AssetsNotUpdated(log, exception);

    // It runs before an upload is acknowledged, so a rollout's next step finds the assets in place.
    private void Update()
    {
        lock (_lock)
        {
            HashSet<string> wanted = [];
            foreach (IGrouping<string, Release> releases in store.All.Values.GroupBy(release => release.Key.Application))
            {
                // The first release that names assets must also serve the pages of its predecessor.
                if (
                    releases.Where(release => AssetsOf(release) is not null).MaxBy(release => release.Key.Version)
                    is not { } newest
                )
                    continue;
                foreach (
                    Release release in releases.Where(release =>
                        AssetsOf(release) is not null || release.Key.Version < newest.Key.Version
                    )
                )
                {
                    string folder = Path.Combine(AssetNames.FolderOf(folders.StateOf(releases.Key)), $"{release.Key.Version}");
                    wanted.Add(folder);
                    _orphans.Remove(folder);
                    Attempt(() => Publish(release, (AssetsOf(release) is null ? newest : release).Manifest.Gateway!, folder));
                }
            }
            Attempt(() => Sweep(wanted));
        }

        static IReadOnlyDictionary<string, string>? AssetsOf(Release release) => release.Manifest.Gateway?.Assets;
    }

    private void Attempt(Action work)
    {
        try
        {
            work();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            GatewayLog.AssetsNotUpdated(log, error);
            _pending.Writer.TryWrite(true);
        }
    }

    private void Publish(Release release, GatewayManifest gateway, string folder)
    {
        string stamp = Path.Combine(folder, SourceFile);
        if (File.Exists(stamp) && File.ReadAllText(stamp) == release.Digest)
            return;

        string partial = folder + ".partial";
        folders.CreateRoot();
        Delete(partial);
        DirectoryInfo made = Directory.CreateDirectory(partial);
        made.UnixFileMode = made.Parent!.UnixFileMode = Listable;
        using var source = new AssetSource(release.Manifest, release.Tree);
        foreach (
            (string url, string file) in gateway
                .Assets!.OrderByDescending(asset => asset.Key.Length)
                .SelectMany(asset => source.Find(asset.Key, asset.Value))
                .DistinctBy(asset => asset.Key)
        )
        {
            string target = Path.Combine(partial, AssetNames.FileOf(url));
            if (!file.StartsWith('/') && TryLink(Path.Combine(release.Tree, file), target))
                continue;
            using FileStream copy = File.Create(target);
            source.Copy(file, copy);
            File.SetUnixFileMode(target, Readable);
        }
        if (gateway.AssetHeaders is { } headers)
        {
            string file = Path.Combine(partial, AssetNames.HeadersFile);
            File.WriteAllLines(file, headers.Select(header => $"{header.Key}:{header.Value}"));
            File.SetUnixFileMode(file, Readable);
        }
        File.WriteAllText(Path.Combine(partial, SourceFile), release.Digest);
        FolderSync.FlushFileSystem(partial);
        Delete(folder);
        Directory.Move(partial, folder);
    }

    // A link shares its mode, and must not let other users change the release.
    private static bool TryLink(string file, string target) =>
        (File.GetUnixFileMode(file) & (UnixFileMode.OtherRead | UnixFileMode.OtherWrite)) == UnixFileMode.OtherRead
        && FileSystemCalls.TryLink(file, target);

    private void Sweep(HashSet<string> wanted)
    {
        if (!Directory.Exists(folders.Data.Gateways))
            return;
        foreach (string root in Directory.GetDirectories(folders.Data.Gateways, AssetNames.FolderOf("*")))
        {
            string[] all = Directory.GetDirectories(root);
            foreach (string folder in all.Except(wanted))
                _orphans.TryAdd(folder, Clock.GetTimestamp());
            foreach ((int rank, string folder) in all.Except(wanted).OrderByDescending(folder => _orphans[folder]).Index())
            {
                // A version with two stored successors lost its clients at an earlier deployment.
                bool wasLatest =
                    VersionOf(folder) is { } version && all.Intersect(wanted).Count(other => VersionOf(other) > version) < 2;
                if (wasLatest && rank < MaxOrphans && Clock.GetElapsedTime(_orphans[folder]) < Grace)
                {
                    _pending.Writer.TryWrite(true);
                    continue;
                }
                Delete(folder);
                _orphans.Remove(folder);
            }
        }

        static Version? VersionOf(string folder) =>
            Version.TryParse(Path.GetFileName(folder), out Version? version) ? version : null;
    }

    private static void Delete(string folder)
    {
        if (!Directory.Exists(folder))
            return;
        // First, so that an interrupted removal does not pass for a complete folder.
        File.Delete(Path.Combine(folder, SourceFile));
        FolderTree.Delete(folder);
    }
}
