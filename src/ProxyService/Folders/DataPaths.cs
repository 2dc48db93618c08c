using System.Collections.Concurrent;
using System.ComponentModel;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Files;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.State;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Folders;

/// <summary>
/// Keeps the active version's folder at an imported server's data path, where the host's backups and restores look for it.
/// While a later version is active, the imported folder is <c>PATH.VERSION</c>.
/// </summary>
internal sealed class DataPaths(
    IImports imports,
    DataPathMover mover,
    DataLinks links,
    FolderGrants grants,
    DataFolder folder,
    VersionTable versions,
    ReleaseStore store,
    InstallProbation probation
)
{
    public static readonly Rule StaleFilesOnHost = Rule.Warning(
        Harm.Loss,
        "The stale files of {version} would stay in {paths}, so a job that copies them would back up old data. {cause}",
        "Make such jobs get the data from the server."
    );

    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<string, string[]> _problems = new();

    /// <summary>Why host paths do not have the active version's files.</summary>
    public IEnumerable<string> Warnings =>
        imports.Imported.SelectMany(data => _problems.GetValueOrDefault(data.Key.Application, []));

    /// <summary>Updates an application's paths, unless clients wait for a cutover: renames would lengthen the pause.</summary>
    public void Apply(string application)
    {
        lock (_lock)
        {
            TrafficRecord traffic = versions.View.TrafficOf(application);
            bool isPaused = traffic is { Open: null } and ({ Pending: not null } or { Last.NeedsCleanup: true });
            if (imports.DataOf(application) is not { } data || imports.IsHandingOver(application) || isPaused)
                return;
            List<string> problems = [];
            Try(problems, $"The data folders of '{application}' may be out of date.", () => Recover(data));
            if (traffic is { Active: { } version, NeedsOperator: false })
                Assign(data, new(application, version), problems);
            _problems[application] = [.. problems];
        }
    }

    /// <summary>Like <see cref="Apply"/>, where no cutover requires it. It waits while the installer may still restore a daemon
    /// before 0.6.0, which would not find the renamed folders.</summary>
    public void Maintain(string application)
    {
        if (!probation.IsRunning)
            Apply(application);
    }

    /// <summary>Frees the paths that an export does not give to its version.</summary>
    /// <param name="data">The imported server.</param>
    /// <param name="key">The exported version.</param>
    /// <param name="targets">The paths to which its folders are renamed.</param>
    public void Withdraw(ImportedData data, ReleaseKey key, IReadOnlyList<string?> targets)
    {
        lock (_lock)
        {
            Recover(data);
            DataLinks.SetDefault(data, isWanted: false);
            _problems.TryRemove(key.Application, out _);
            foreach ((int index, string path) in key == data.Key ? [] : data.Paths.Index())
            {
                bool isTaken = targets.Contains(path);
                bool returns = !isTaken && ReturnsToPath(data, index);
                if (IsFreedByExport(data, index, key, isTaken))
                    mover.Vacate(data, index, returns ? data.Key : null);
                if (returns && !Path.Exists(path))
                    ReturnImported(data, index);
            }
        }
    }

    /// <summary>Whether a later version's folder must leave a data path for an export.</summary>
    public bool IsFreedByExport(ImportedData data, int index, ReleaseKey key, bool isTaken) =>
        mover.FindOccupant(data, index) is { } occupant
        && occupant != data.Key
        && !(isTaken && mover.Locate(data, index, key) == data.Paths[index]);

    /// <summary>Whether the imported folder gets its path back if an export moves a later version's elsewhere. Debian's tools
    /// expect an old cluster there, and other programs their files.</summary>
    public bool ReturnsToPath(ImportedData data, int index) =>
        data.Kind == ServerKind.Postgresql || mover.ForeignFilesOf(data).In(data.Paths[index]) is not [];

    /// <summary>Adds to the plan of a switch what becomes of the imported server's paths.</summary>
    public CheckReport AddTo(CheckReport report, ReleaseKey target)
    {
        if (imports.DataOf(target.Application) is not { } data)
            return report with { Findings = [.. report.Findings, .. FindGranted(target)] };
        if (target == data.Key)
            return report;
        string purge = data.Kind == ServerKind.Postgresql ? "" : ", so purging the imported server's packages can delete them";
        List<string> notes = [],
            warnings = [.. report.Warnings];
        List<Finding> findings = [.. report.Findings];
        foreach ((int index, string path) in data.Paths.Index().Where(path => !mover.IsAt(data, path.Index, target)))
        {
            bool hasCounterpart = data.HasCounterpart(index, StateOf(target));
            List<string> causes = [];
            if (!Try(causes, "", () => mover.CheckVacate(data, index, hasCounterpart ? target : null)))
            {
                findings.Add(StaleFilesOnHost.Of(mover.FindOccupant(data, index) ?? data.Key, path, causes[0].TrimStart()));
                continue;
            }
            bool isImported = mover.IsAt(data, index, data.Key);
            if (isImported)
                notes.Add($"On the host, {path} is renamed to {VersionStorage.Aside(path, data.Key.Version)}.");
            if (!hasCounterpart && mover.FindOccupant(data, index) is not null)
                warnings.Add($"{Lacks(target, path)} Add that folder to the release's -State.");
            if (!hasCounterpart || !Try(warnings, Lacks(target, path), () => mover.CheckOccupy(data, index, target)))
                continue;
            notes.Add($"{path} will have the files of {target.Version}{purge}.");
            if (!mover.CanRename(data, index, target))
                warnings.Add($"{path} becomes a mount point, so backups that stay on one file system must name it.");
        }
        return report with
        {
            Note = notes is [] ? report.Note : string.Join(' ', [report.Note, .. notes]).TrimStart(),
            Warnings = warnings,
            Findings = findings,
            Facts = report.Facts is [] ? [] : [.. report.Facts, .. notes.Select(note => new PlanFact("copy", note))],
        };
    }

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

    private string KeepsStale(ImportedData data, int index) =>
        $"Backup jobs must not read {data.Paths[index]}, which keeps the stale files of "
        + $"{mover.FindOccupant(data, index) ?? data.Key}.";

    private IReadOnlyList<string> StateOf(ReleaseKey key) => store.Find(key)?.Manifest.State ?? [];

    private void Recover(ImportedData data)
    {
        mover.FinishMoves(data);
        links.RemoveEarlier(data);
    }

    private void Assign(ImportedData data, ReleaseKey active, List<string> problems)
    {
        bool isImported = active == data.Key;
        if (!isImported && !versions.View.StateOf(active).ShallRun)
            return;
        foreach ((int index, string path) in data.Paths.Index().Where(path => !mover.IsAt(data, path.Index, active)))
        {
            ReleaseKey? next = isImported || data.HasCounterpart(index, StateOf(active)) ? active : null;
            if (isImported && mover.Locate(data, index, active) != VersionStorage.Aside(path, active.Version))
                continue;
            // Without an occupant, only an empty mount point may be left.
            if (next is null && mover.FindOccupant(data, index) is null)
                continue;
            if (Rename(KeepsStale(data, index), () => mover.Vacate(data, index, next)) && next is not null)
                Rename(Lacks(active, path), () => mover.Occupy(data, index, active));
        }
        IEnumerable<string> ofOthers =
            from other in versions.View.Traffic
            where other.Key != active.Application && other.Value.Active is not null
            from path in StateOf(new(other.Key, other.Value.Active!))
            select path;
        bool isLinked = !isImported && mover.IsAt(data, 0, active) && data.LinksDefault(StateOf(active), ofOthers);
        Try(problems, Lacks(active, $"{data.Default}"), () => DataLinks.SetDefault(data, isLinked));

        bool Rename(string consequence, Action step) =>
            Try(problems, consequence, () => grants.RenameUnlessStarting(active.Application, step));
    }

    // The data of a version that was removed is an ordinary folder.
    private void ReturnImported(ImportedData data, int index)
    {
        string path = data.Paths[index],
            aside = VersionStorage.Aside(path, data.Key.Version);
        using FolderHandle? parent = FolderHandle.Find(Path.GetDirectoryName(path)!);
        if (mover.Locate(data, index, data.Key) == aside)
            mover.Occupy(data, index, data.Key);
        else if (parent is not null && Directory.Exists(aside))
            DurableRename.Folder(parent.PathOf(Path.GetFileName(aside)), parent.PathOf(Path.GetFileName(path)));
    }

    // The folders of a service without a recipe stay at their paths.
    private IEnumerable<Finding> FindGranted(ReleaseKey target)
    {
        if (versions.View.TrafficOf(target.Application).Active is not { } active || active == target.Version)
            yield break;
        var source = new ReleaseKey(target.Application, active);
        string[] paths = [.. from state in folder.StorageOf(source).Folders where state.IsOperators select state.Path];
        if (paths is not [])
            yield return StaleFilesOnHost.Of(source, paths, "The next version has folders of its own.");
    }
}
