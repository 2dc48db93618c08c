using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.ShadowRecords;
using VersionManager.ProxyService.Upgrades;

namespace VersionManager.ProxyService.Shadows;

/// <summary>Boots, starts and stops the guests of shadows.</summary>
internal sealed class ShadowGuests(
    IGuestHost guests,
    ReleaseStore store,
    ReleaseAdmission admission,
    IRoutePublisher routes,
    ListenWait listening,
    HealthWait health,
    UpgradeOptions options,
    TimeProvider clock
)
{
    public IReadOnlyList<GuestInfo> All => guests.Shadows;

    public GuestInfo? Of(ShadowRecord shadow) => guests.Shadows.Of(shadow.Guest);

    /// <summary>Boots a guest in which hooks can run. The application is not started.</summary>
    public async Task BootAsync(ShadowRecord shadow, CancellationToken cancellation)
    {
        Release release = store.Require(shadow.Key);
        if (await admission.FindFaultAsync(release, cancellation) is { } fault)
            throw fault;
        ReleaseManifest limited = release.Manifest with
        {
            Memory = $"{shadow.Info.MemoryLimit >> 20}M",
            Cpus = release.Manifest.Isolation == Isolation.Uml ? null : shadow.Info.CpuLimit,
        };
        await guests.BootShadowAsync(
            release with
            {
                Manifest = limited,
            },
            store.Find(shadow.Source),
            new ShadowSpec(shadow.Info.AllowOutbound ?? []),
            cancellation
        );
        await guests.InstallAsync(shadow.Guest, cancellation);
        await routes.FlushAsync(cancellation);
    }

    /// <summary>Starts the application, and waits until it listens and is healthy.</summary>
    public async Task StartAsync(ShadowRecord shadow, CancellationToken cancellation)
    {
        Release release = store.Require(shadow.Key);
        ReleaseManifest manifest = release.Manifest;
        ManagedPort[] ports = [.. manifest.Ports.Select(ManagedPort.Parse)];
        TimeSpan? timeout = options.StartupTimeout(release, attempt: 1);
        bool mustListen = ports.Length > 0 && (await listening.ListeningAsync(shadow.Source, ports, cancellation)).Count > 0;
        await guests.StartAsync(shadow.Guest, cancellation);
        long began = clock.GetTimestamp();
        await listening.WaitAsync(
            shadow.Guest,
            ports,
            manifest.Hooks.Health is not null,
            timeout ?? (mustListen ? options.ListenDeadline : null),
            reachable: () => { },
            cancellation
        );
        Release asShadow = release with { Manifest = manifest with { Application = shadow.Guest.Application } };
        await listening.WaitForUpstreamAsync(asShadow, began, timeout, cancellation);
        if (manifest.Hooks.Health is { } hook)
        {
            TimeSpan left = timeout - clock.GetElapsedTime(began) ?? options.ReadinessTimeout(attempt: 1, hasServed: false);
            await health.WaitAsync(shadow.Guest, hook, left, cancellation);
        }
    }

    /// <summary>Kills every process of the guest at once.</summary>
    public void Kill(ShadowRecord shadow) => guests.KillShadow(shadow.Guest);

    /// <summary>Removes the guest without a grace period, because its state is discarded anyway.</summary>
    public Task StopAsync(ShadowRecord shadow, CancellationToken cancellation)
    {
        Kill(shadow);
        return guests.StopAsync(shadow.Guest, TimeSpan.Zero, cancellation);
    }
}
