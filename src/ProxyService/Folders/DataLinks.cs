using System.Collections.Concurrent;
using System.ComponentModel;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Guests.Launch;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Files;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.State;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Folders;

/// <summary>
/// Keeps the active version's files at an imported server's data path, so that backup jobs never copy stale ones. While a later
/// version is active, the imported folder is <c>PATH.VERSION</c>, and the path is a link. Every step can be repeated.
/// </summary>
internal sealed class DataLinks(
    IImports imports,
    DataViews views,
    FolderGrants grants,
    GrantStore granted,
    DataFolder folder,
    VersionTable versions,
    ReleaseStore store
)
{
    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<string, string[]> _problems = new();

    /// <summary>Why host paths do not show the active version's files.</summary>
    public IEnumerable<string> Warnings =>
        imports.Imported.SelectMany(data => _problems.GetValueOrDefault(data.Key.Application, []));

    /// <summary>Updates an application's paths, unless clients wait for a cutover: renames would lengthen the pause.</summary>
    public void Apply(string application)
    {
        lock (_lock)
        {
            TrafficRecord traffic = versions.View.TrafficOf(application);
            bool isPaused = traffic is { Open: null } and ({ Pending: not null } or { Last.NeedsCleanup: true });
            if (Find(application) is not { } data || imports.IsHandingOver(application) || isPaused)
                return;
            ReleaseKey? active = traffic is { Active: { } version, NeedsOperator: false } ? new(application, version) : null;
            List<string> problems = [];
            if (active is { } key && key != data.Key && versions.View.StateOf(key).ShallRun)
                Show(data, key, problems);
            else
                Try(problems, $"The imported folder of '{application}' is not back at its path.", () => Restore(data, active));
            _problems[application] = [.. problems];
        }
    }

    /// <summary>Removes the links before an export. The imported version's data stays where it is.</summary>
    public void Withdraw(string application)
    {
        lock (_lock)
        {
            if (Find(application) is { } data)
                views.Withdraw(data);
            _problems.TryRemove(application, out _);
        }
    }

    /// <summary>Whether the node keeps an application's paths current.</summary>
    public bool Keeps(string application) => Find(application) is not null;

    /// <summary>The imported version's folders: the path that each had, and where it is now.</summary>
    public IEnumerable<(string Path, string Present)> Imported(string application) =>
        Find(application) is { } data
            ? from path in data.Paths.Index()
            let present = ImportedOf(data, path.Index)
            where present is not null
            select (path.Item, present)
            : [];

    /// <summary>Adds to the plan of a switch what becomes of the imported server's paths.</summary>
    public CheckReport AddTo(CheckReport report, ReleaseKey target)
    {
        if (Find(target.Application) is not { } data)
            return report with { Warnings = [.. report.Warnings, .. WarnOfUnlinked(target)] };
        if (target == data.Key)
            return report;
        List<string> notes = [],
            warnings = [.. report.Warnings];
        foreach ((string path, int index) in LinksOf(data, target))
        {
            bool isImported = IsAt(data, index, path);
            if (isImported && !Try(warnings, KeepsStale(data, path), () => CheckAside(data, index)))
                continue;
            if (isImported)
                notes.Add($"On the host, {path} is renamed to {VersionStorage.Aside(path, data.Key.Version)}.");
            if (Try(warnings, Lacks(target, path), () => CheckLink(path, StateOf(target, index), isImported)))
                notes.Add($"{path} will lead to the files of {target.Version}.");
        }
        foreach ((int index, string path) in data.Paths.Index())
        {
            if (IsAt(data, index, path) && !LinksOf(data, target).ContainsKey(path))
                warnings.Add($"{Lacks(target, path)} Add that folder to the release's -State.");
        }
        return report with
        {
            Note = notes is [] ? report.Note : string.Join(' ', [report.Note, .. notes]).TrimStart(),
            Warnings = warnings,
            Facts = report.Facts is [] ? [] : [.. report.Facts, .. notes.Select(note => new PlanFact("copy", note))],
        };

        void CheckLink(string path, StateFolder state, bool isImported)
        {
            CheckOwner(data, state);
            if (!isImported && state.Path != path && Path.Exists(path) && !views.IsLink(target.Application, path))
                throw DataViews.Occupied();
        }
    }

    private static string KeepsStale(ImportedData data, string path) =>
        $"Backup jobs must not read {path}, which keeps the stale files of {data.Key}.";

    private static string Lacks(ReleaseKey active, string path) => $"The host does not see the files of {active} in {path}.";

    private static bool Try(List<string> problems, string consequence, Action step)
    {
        try
        {
            step();
            return true;
        }
        catch (Exception error) when (error is RefusalException or IOException or UnauthorizedAccessException or Win32Exception)
        {
            problems.Add($"{consequence} {(error is RefusalException refusal ? refusal.Title : error.Message)}");
            return false;
        }
    }

    private static IEnumerable<string> ParentsOf(string path) =>
        Path.GetDirectoryName(path) is { } parent ? ParentsOf(parent).Append(parent) : [];

    private ImportedData? Find(string application) =>
        imports.Imported.FirstOrDefault(data => data.Key.Application == application);

    // PostgreSQL's folders, and those without a recipe, stay at their paths.
    private IEnumerable<string> WarnOfUnlinked(ReleaseKey target)
    {
        if (versions.View.TrafficOf(target.Application).Active is not { } active || active == target.Version)
            yield break;
        var source = new ReleaseKey(target.Application, active);
        string[] paths = [.. from state in folder.StorageOf(source).Folders where state.IsOperators select state.Path];
        if (paths is not [])
            yield return $"The stale files of {source} stay in {string.Join(", ", paths)}. "
                + "Backup jobs that copy or snapshot them must get the data from the server instead.";
    }

    private Dictionary<string, int> LinksOf(ImportedData data, ReleaseKey key) =>
        data.LinksOf(
            store.Find(key)?.Manifest.State ?? [],
            from other in versions.View.Traffic
            where other.Key != key.Application && other.Value.Active is not null
            from path in store.Find(new(other.Key, other.Value.Active!))?.Manifest.State ?? []
            select path
        );

    private void Show(ImportedData data, ReleaseKey active, List<string> problems)
    {
        Dictionary<string, int> links = LinksOf(data, active);
        foreach ((int index, string path) in data.Paths.Index())
        {
            if (!Try(problems, KeepsStale(data, path), () => MoveAside(data, index)))
                links.Remove(path);
        }
        foreach ((string path, int index) in links.ToArray())
        {
            if (!Try(problems, Lacks(active, path), () => Link(data, path, StateOf(active, index))))
                links.Remove(path);
        }
        foreach (string path in data.Places.Except(links.Keys))
            Try(problems, $"{path} may show stale files.", () => views.Unlink(active.Application, path));
    }

    private void MoveAside(ImportedData data, int index)
    {
        folder.StorageOf(data.Key).FinishMoves();
        if (!IsAt(data, index, data.Paths[index]))
            return;
        CheckAside(data, index);
        grants.MoveStateUnlessStarting(data.Key, index, VersionStorage.Aside(data.Paths[index], data.Key.Version));
    }

    private void CheckAside(ImportedData data, int index)
    {
        string path = data.Paths[index];
        if (HostMount.Containing(path) == path)
            throw HostPaths.Refuse("It is a mount point, so it cannot be renamed.");
        if (granted.All.FirstOrDefault(grant => ReleaseRules.Covers(path, grant.HostPath)) is { } other)
            throw HostPaths.Refuse($"It cannot be renamed while {other.HostPath} is granted to '{other.Application}'.");
        grants.CheckMove(data.Key, index, VersionStorage.Aside(path, data.Key.Version));
    }

    private void Link(ImportedData data, string path, StateFolder state)
    {
        if (!views.Shows(data.Key.Application, state))
        {
            CheckOwner(data, state);
            if (!state.IsOperators)
                CopyAccess(data, state);
            views.Show(data.Key.Application, state);
        }
        if (state.Path != path)
            views.Link(data, path, state.Index);
    }

    // A package's scripts give the folder at that path to the imported server's account.
    private void CheckOwner(ImportedData data, StateFolder state)
    {
        if (ImportedOf(data, state.Index) is { } imported && FileOwner.Of(imported) != FileOwner.Of(state.Path))
            throw HostPaths.Refuse("That version has another user than the imported server. Give both the same -User.");
    }

    // Nobody may enter the view who could not enter the imported folder.
    private void CopyAccess(ImportedData data, StateFolder state)
    {
        using FolderHandle? model = ImportedOf(data, state.Index) is { } imported ? FolderHandle.Find(imported) : null;
        using FolderHandle own = FolderHandle.Find(state.Path) ?? throw new IOException($"{state.Path} is missing.");
        bool isReached = ParentsOf(data.Paths[state.Index])
            .All(parent => !Directory.Exists(parent) || File.GetUnixFileMode(parent).HasFlag(UnixFileMode.OtherExecute));
        var allowed = (UnixFileMode)(
            !isReached ? 0b111_000_000
            : model is null ? 0b111_101_000
            : 0b010_111_111_101
        );
        if (model is not null && FileStatus.Read(model.PathOf("."), followsLink: false) is { } status)
            FileOwner.TryGive(own.PathOf("."), status.User, status.Group);
        // With a list, the group's bits are its mask. Without it, they would admit the folder's group.
        if (model is not null && !AccessLists.TryCopy(model, own))
            allowed = (UnixFileMode)0b111_000_000;
        File.SetUnixFileMode(own.PathOf("."), File.GetUnixFileMode((model ?? own).PathOf(".")) & allowed);
    }

    private void Restore(ImportedData data, ReleaseKey? active)
    {
        views.Withdraw(data);
        folder.StorageOf(data.Key).FinishMoves();
        foreach ((int index, string path) in active == data.Key ? data.Paths.Index() : [])
        {
            if (IsAt(data, index, VersionStorage.Aside(path, data.Key.Version)))
                grants.MoveStateUnlessStarting(data.Key, index, path);
        }
    }

    private StateFolder StateOf(ReleaseKey key, int index) =>
        folder.StorageOf(key).Find(index) switch
        {
            null => throw HostPaths.Refuse("That version has no such state folder."),
            { IsLinked: false } own => own with { Path = RootedPath.Resolve("/", own.Path) },
            var linked => linked,
        };

    // The operator may have deleted the stale data.
    private string? ImportedOf(ImportedData data, int index) =>
        folder.StorageOf(data.Key).Find(index) is { IsOperators: true, Path: var path } && Directory.Exists(path) ? path : null;

    private bool IsAt(ImportedData data, int index, string path) => ImportedOf(data, index) == path;
}
