using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;
using VersionManager.Recipes.Redis.Copying;
using VersionManager.Recipes.Redis.Servers;

namespace VersionManager.Recipes.Redis.Verifying;

/// <summary>
/// Finds what someone has changed in a stale version or a waiting copy, before a copy overwrites it. Such a server differs from
/// the active one anyway, so it is compared with a record of how the hooks left it.
/// </summary>
internal sealed class InactiveChanges(Server server, string version)
{
    private const int MostFindings = 1000;
    private readonly Options _options = server.Options;

    // An abort brings the stale data back, and so what was found in it outlasts the cutover.
    private readonly string _stale = StaleFile(server.Options, server.IsOwn);

    private string Waiting => _options.Work($"waiting-{_options.Cutover.Id}");

    public static void Forget(Options options, bool isOwn)
    {
        // A tracker would go on collecting, and slow down a server that gets clients.
        if (File.Exists(StaleFile(options, isOwn)) && options.Own.IsSupervised)
            options.Own.Send(Request.StopTracking);
        Files.Delete(StaleFile(options, isOwn));
        Files.Delete(FindingsOf(StaleFile(options, isOwn)));
    }

    /// <summary>Starts or continues to watch a stale server. A failure costs only a report, and so fails no hook.</summary>
    public static void WatchStale(Options options, bool isOwn, string version)
    {
        // During a copy, the trackers are the verifier's.
        if (Directory.Exists(options.Work()) || !options.Own.IsSupervised)
            return;
        try
        {
            using var server = new Server(options, isOwn);
            if (server.TryOpen() && server.LogIn() is null && !server.Info.IsLoading)
                new InactiveChanges(server, version).Watch();
        }
        catch (Exception error) when (Hook.IsExpected(error))
        {
            options.Hook.Print($"Cannot look for changes in version {version}: {error.Message}");
        }
    }

    /// <summary>Call it at the end of the pre-copy.</summary>
    public void RecordCopy() => Save(Waiting, ServerRecord.Observe(server, version));

    /// <summary>The users and settings that were changed in a waiting copy.</summary>
    public List<string> FindInCopy(ServerPair servers) =>
        Load(Waiting) is { } before && ServerRecord.Observe(server, version, includesData: false) is var now
            ? [.. DescribeUsers(servers, before, now), .. FindSettings(servers, before, now).Select(name => $"setting {name}")]
            : [];

    /// <summary>Call it before a hook writes to the target. It restores settings, and the copy repairs the rest.</summary>
    /// <param name="servers">This server is their target.</param>
    /// <param name="includesData">False in the pause, whose own comparison finds changed keys and functions.</param>
    public void Collect(ServerPair servers, bool includesData)
    {
        string file = File.Exists(Waiting) ? Waiting : _stale;
        if (Load(file) is not { } before)
            return;
        // The last comparison holds only together with the tracker's names.
        if (includesData)
            Files.Delete(Keyspace.LedgerOf(_options));
        IReadOnlyCollection<string>? names = includesData ? StrayWrites.TakeNames(server) : null;
        var now = ServerRecord.Observe(server, version, includesData);
        if (now.IsSameRun(before))
            new UserCopy(servers).KeepOwnUsers(before.OfKind(ServerRecord.User));
        List<string> settings = FindSettings(servers, before, now);
        List<string> found = [.. DescribeUsers(servers, before, now), .. settings.Select(name => $"setting {name}")];
        if (now.IsSameRun(before) && before.IsAttached && !now.IsAttached)
            found.Add("all data: replication was stopped");
        if (includesData && before.IsPrimary && now.IsPrimary)
        {
            found.AddRange(now.ChangedSince(before, ServerRecord.Library).Select(name => $"function library {name}"));
            found.AddRange(StrayWrites.Describe(server, before, now, names ?? []));
        }
        Add(file, found);
        foreach (string name in settings)
            new SettingsCopy(servers).Restore(name, before[ServerRecord.Setting + name]);
        // A repeated hook must not take this one's writes for someone else's.
        File.Delete(file);
    }

    /// <summary>All that <see cref="Collect"/> has found.</summary>
    public IEnumerable<string> Found() => ReadFindings(_stale).Union(ReadFindings(Waiting)).Select(RawText.Decode);

    private static string StaleFile(Options options, bool isOwn) =>
        options.Own[isOwn ? "control/stale-own" : "control/stale-other"];

    private static string FindingsOf(string file) => $"{file}-changes";

    private static string[] ReadFindings(string file) =>
        Files.ReadOrEmpty(FindingsOf(file)).Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private static void Add(string file, List<string> found)
    {
        if (found.Count > 0)
            StateFolder.Write(FindingsOf(file), string.Join('\n', ReadFindings(file).Union(found).Take(MostFindings)));
    }

    private static void Save(string file, ServerRecord record) => StateFolder.WriteSettings(file, record.Entries);

    // An operator may have made the same change in both versions.
    private static IEnumerable<string> DescribeUsers(ServerPair servers, ServerRecord before, ServerRecord now) =>
        now.ChangedSince(before, ServerRecord.User).ToList() is [_, ..] changed
            ? changed.Intersect(new UserCopy(servers).Pending().Select(user => user.Name)).Select(name => $"ACL user {name}")
            : [];

    private List<string> FindSettings(ServerPair servers, ServerRecord before, ServerRecord now) =>
        now.ChangedSince(before, ServerRecord.Setting).ToList() is [_, ..] changed
            ? [.. SettingsFacts.Observe(servers).Unwanted(changed, isCopy: File.Exists(Waiting))]
            : [];

    private ServerRecord? Load(string file)
    {
        var record = new ServerRecord(StateFolder.ReadSettings(file));
        if (record["version"] == version)
            return record;
        if (record.Entries.Count > 0)
            Forget(_options, server.IsOwn);
        return null;
    }

    // Taking the names regularly keeps those of expired keys from filling the tracker.
    private void Watch()
    {
        IReadOnlyCollection<string>? names = StrayWrites.TakeNames(server);
        var now = ServerRecord.Observe(server, version);
        ServerRecord before = Load(_stale) ?? now;
        Add(_stale, StrayWrites.Describe(server, before, now, names ?? []));
        Save(_stale, now.IsSameRun(before) ? before.WithCountersOf(now) : now);
        using var changes = new Changes(server);
        if (names is null && now.IsPrimary)
            changes.Start();
    }
}
