using VersionManager.Contracts;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Upgrades;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Reconciling;

/// <summary>Tells a guest's agent whether the release's worker should run. A release without one is left alone.</summary>
internal sealed class WorkerSwitch(ReleaseStore store, IGuestHost guests, UpgradeOptions options)
{
    private readonly KeyedLock<ReleaseKey> _sending = new();

    public Task StartAsync(ReleaseKey key, CancellationToken cancellation) =>
        SendAsync(key, GuestCommandKind.StartWorker, cancellation);

    /// <summary>Signals the worker. If <paramref name="waits"/> is set, also waits until it has finished its job.</summary>
    public Task StopAsync(ReleaseKey key, bool waits, CancellationToken cancellation) =>
        SendAsync(key, waits ? GuestCommandKind.StopWorker : GuestCommandKind.DrainWorker, cancellation);

    private async Task SendAsync(ReleaseKey key, GuestCommandKind kind, CancellationToken cancellation)
    {
        if (store.Find(key) is not { Manifest.Worker: not null } release)
            return;
        // A superseded step must not send its command after its successor has.
        using IDisposable sending = await _sending.EnterAsync(key, cancellation);
        cancellation.ThrowIfCancellationRequested();
        await guests.RunAsync(key, GuestCommand.Of(kind, options.StopTimeout(release)), cancellation);
    }
}
