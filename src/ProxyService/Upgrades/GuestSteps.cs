using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Listeners;
using VersionManager.ProxyService.Migrations;
using VersionManager.ProxyService.Ports;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Upgrades;

/// <summary>Steps 3 to 5, which bring up the version's guest, and their undo.</summary>
internal sealed class GuestSteps(
    IGuestHost guests,
    OneOffGuests oneOffs,
    StoppedServices stopped,
    RestoreMarks restores,
    ClientPathChoice paths,
    ReadFirewall readFirewall,
    PortRegistry ports,
    MigrationSources sources,
    ReleaseStore store,
    VersionTable versions,
    IRoutePublisher routes,
    WorkingSettings settings,
    IRevisionCheck revision,
    UpgradeOptions options,
    TimeProvider clock
)
{
    private static readonly TimeSpan CleanupTimeout = TimeSpan.FromSeconds(20);

    /// <inheritdoc cref="OneOffGuests.WaitAsync"/>
    public Task WaitForOneOffAsync(ReleaseKey key, CancellationToken cancellation) => oneOffs.WaitAsync(key, cancellation);

    /// <summary>Step 3: the guest is booted.</summary>
    public async Task<string?> BootAsync(UpgradeContext context, CancellationToken cancellation)
    {
        using IDisposable reservation = await oneOffs.ReserveAsync(context.Key, cancellation);
        // A daemon that was killed while it booted a guest may have left that guest behind.
        await guests.StopAsync(context.Key, options.StopGrace, cancellation);
        store.DropReplaced(context.Key);
        Release release = context.Release!;
        if (!context.IsRestart && !release.HasServed)
            await revision.RequireAsync(context.Key, context.Source, cancellation);
        // The paper registers ports in step 6. Here it is done earlier, so that what the application sends while it starts
        // carries its version header.
        ports.Register(
            context.Key.Application,
            context.Key.Version,
            context.IsImport ? [] : [.. release.Manifest.Ports.Select(ManagedPort.Parse)],
            PortSource.Manifest
        );
        Version? from = await sources.FindAsync(context.Key, cancellation);
        Release? predecessor = from is null ? null : store.Find(new ReleaseKey(context.Key.Application, from));
        Isolation isolation = context.Isolation ?? release.Manifest.Isolation;
        // The daemon notices a new rule only after a moment, in which this version could get its first clients.
        await readFirewall(cancellation);
        bool usesHostListeners = await paths.HostAcceptsAsync(release.Manifest, isolation, cancellation);
        await guests.BootAsync(release, predecessor, isolation, usesHostListeners, cancellation);
        return null;
    }

    /// <summary>Step 4: the tree is mounted into the guest.</summary>
    public async Task<string?> InstallAsync(UpgradeContext context, CancellationToken cancellation)
    {
        await guests.InstallAsync(context.Key, cancellation);
        return null;
    }

    /// <summary>Step 5: the application is started.</summary>
    public async Task<string?> StartAsync(UpgradeContext context, CancellationToken cancellation)
    {
        await routes.FlushAsync(cancellation);
        stopped.RequireStarted(context.Key.Application);
        await restores.NoteBootAsync(context.Key, cancellation);
        settings.NoteStart(context.Key.Application, context.Key.Version);
        await guests.StartAsync(context.Key, cancellation);
        return null;
    }

    /// <summary>Stops the version's guest and releases its ports. This goes on when the upgrade is cancelled.</summary>
    public async Task UndoAsync(ReleaseKey key)
    {
        versions.SetNotJoining(key);
        TimeSpan grace = options.StopTimeout(store.Find(key));
        using var late = new CancellationTokenSource(grace + CleanupTimeout, clock);
        try
        {
            await guests.StopAsync(key, grace, late.Token);
        }
        finally
        {
            ports.ReleaseAll(key);
        }
    }
}
