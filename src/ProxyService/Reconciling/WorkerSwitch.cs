using System.Collections.Concurrent;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.Upgrades;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Reconciling;

/// <summary>Tells a guest's agent whether the release's worker should run. A release without one is left alone.</summary>
internal sealed class WorkerSwitch(ReleaseStore store, IGuestHost guests, SettingStore settings, UpgradeOptions options)
{
    private readonly KeyedLock<ReleaseKey> _sending = new();
    private readonly ConcurrentDictionary<ReleaseKey, bool> _isActive = [];

    /// <summary>Starts the worker, unless a deployment file has placed it on another node.</summary>
    public Task StartAsync(ReleaseKey key, CancellationToken cancellation) =>
        SendAsync(key, isActive: true, waits: false, cancellation);

    /// <summary>Signals the worker. If <paramref name="waits"/> is set, also waits until it has finished its job.</summary>
    public Task StopAsync(ReleaseKey key, bool waits, CancellationToken cancellation) =>
        SendAsync(key, isActive: false, waits, cancellation);

    /// <summary>Records whether this node runs an application's worker, and waits for the last job of one that stops.</summary>
    public Task PlaceAsync(string application, bool runsHere, CancellationToken cancellation)
    {
        settings.Deploy(application, known => known with { History = known.History with { RunsNoWorker = !runsHere } });
        return Task.WhenAll(
            from guest in guests.All
            where guest.Application == application && guest.State == GuestState.Running
            select SendAsync(new(application, guest.Version), isActive: null, waits: !runsHere, cancellation)
        );
    }

    // Null keeps the role that the reconciler gave last.
    private async Task SendAsync(ReleaseKey key, bool? isActive, bool waits, CancellationToken cancellation)
    {
        if (store.Find(key) is not { Manifest.Worker: not null } release)
            return;
        // A superseded step must not send its command after its successor has.
        using IDisposable sending = await _sending.EnterAsync(key, cancellation);
        cancellation.ThrowIfCancellationRequested();
        bool runs =
            (_isActive[key] = isActive ?? _isActive.GetValueOrDefault(key))
            && settings.HistoryOf(key.Application) is not { RunsNoWorker: true };
        GuestCommandKind stop = waits ? GuestCommandKind.StopWorker : GuestCommandKind.DrainWorker;
        await guests.RunAsync(
            key,
            GuestCommand.Of(runs ? GuestCommandKind.StartWorker : stop, options.StopTimeout(release)),
            cancellation
        );
    }
}
