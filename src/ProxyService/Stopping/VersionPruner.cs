using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Files;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Migrations;
using VersionManager.ProxyService.State;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Upgrades;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Stopping;

/// <summary>Deletes the release, log and records of a stopped version. Its state folders and its tombstone stay.</summary>
internal sealed class VersionPruner(
    VersionTable versions,
    UpgradeTable upgrades,
    MigrationTable migrations,
    VersionRemoval removal,
    IGuestHost guests,
    OneOffGuests oneOffs,
    DataFolder data
)
{
    /// <summary>Safe to repeat. The release goes last, so that the version is listed until nothing else is left.</summary>
    /// <exception cref="RefusalException">The version may still be needed.</exception>
    public async Task RunAsync(ReleaseKey key, CancellationToken cancellation)
    {
        VersionStorage storage = data.StorageOf(key);
        Check(key, storage);
        using IDisposable reservation = await oneOffs.ReserveAsync(key, cancellation);
        // A rollback may have started the version during the wait.
        Check(key, storage);
        versions.Apply(key.Application, new TrafficEvent.DataDiscarded(key.Version));
        upgrades.Remove([key]);
        if (storage.Folders is [])
            migrations.Remove([key]);
        LogFile.Delete(guests.LogPath(key));
        storage.DeleteIfEmpty();
        await removal.RemoveReleaseAsync(key, cancellation);
    }

    private void Check(ReleaseKey key, VersionStorage storage)
    {
        VersionView view = versions.View;
        VersionState state = view.StateOf(key);
        if (state.ShallRun || state.IsBeingStopped || upgrades.Find(key) is { IsOpen: true })
            throw new RefusalException(ProblemCode.VersionInUse, $"{key} has not stopped.", "Stop it with Stop-AppVersion.");
        if (view.TrafficOf(key.Application).Active is not { } active || key.Version >= active)
            throw new RefusalException(ProblemCode.VersionInUse, $"No newer version than {key} is active.", "Deploy one first.");
        // Without a tombstone, it could be published again and serve its old data.
        if (!state.IsMarked && (storage.Folders is not [] || view.NeedsCutover(key)))
            throw new RefusalException(ProblemCode.VersionInUse, $"{key} has data.", "Retire it with Stop-AppVersion first.");
    }
}
