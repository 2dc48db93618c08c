using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.DataPath.Routing;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Ports;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Rollouts;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Upgrades;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Daemon;

/// <summary>Rebuilds from the other state files what a damaged one held. Marks come back from other nodes.</summary>
internal sealed class LostState(
    IGuestHost guests,
    VersionTable versions,
    PortRegistry ports,
    ReleaseStore releases,
    UpgradeTable upgrades,
    RolloutIntake rollouts,
    IVersionPortStore versionPorts,
    TimeProvider clock
)
{
    /// <summary>Rebuilds what was lost; does nothing where nothing was. The guests must be known.</summary>
    public void Rebuild()
    {
        if (versions.IsLost)
            RebuildVersions();
        if (ports.IsLost)
            RebuildPorts();
        if (upgrades.IsLost)
            RebuildUpgrades();
    }

    /// <summary>The versions that have a guest should run. The default is the highest one whose upgrade, and so its migration,
    /// has succeeded.</summary>
    private void RebuildVersions()
    {
        rollouts.RestoreHolds();

        // Only the lost record knew the direction of the last cutover.
        foreach (
            IGrouping<string, Release> served in releases
                .All.Values.Where(release => release.HasServed)
                .GroupBy(release => release.Key.Application)
        )
        {
            if (served.Count() > 1 && served.Any(release => release.Manifest.Strategy == ReleaseStrategy.Cutover))
                versions.Apply(served.Key, new TrafficEvent.RecordLost());
        }
        foreach (GuestInfo guest in guests.All.OrderBy(guest => guest.Version))
        {
            var key = new ReleaseKey(guest.Application, guest.Version);
            versions.TrySetRunning(key, releases.Find(key)?.Manifest);
            if (upgrades.Find(key) is { Info.State: UpgradeState.Succeeded })
                versions.ReportCaughtUp(key);
            if (guest.State != GuestState.Running)
                versions.SetNotRunning(key, guest.Reason);
        }
    }

    /// <summary>A version that has a guest, and neither shall run nor end, was upgrading. The upgrade begins again.</summary>
    private void RebuildUpgrades()
    {
        foreach (GuestInfo guest in guests.All)
        {
            var key = new ReleaseKey(guest.Application, guest.Version);
            if (versions.View.StateOf(key) is VersionState.Idle)
                upgrades.Set(UpgradeRecord.New(key, source: null, attempt: 1, guest.Isolation, clock.GetUtcNow()));
        }
    }

    /// <summary>Ports are in the manifests of the versions that have a guest, or have version ports, if a guest registered
    /// them.</summary>
    private void RebuildPorts()
    {
        ReleaseKey[] keys = [.. guests.All.Select(guest => new ReleaseKey(guest.Application, guest.Version))];
        foreach (ReleaseKey key in keys)
        {
            ManagedPort[] known = [.. (releases.Find(key)?.Manifest.Ports ?? []).Select(ManagedPort.Parse)];
            ports.Register(key.Application, key.Version, known, PortSource.Manifest);
        }
        foreach (VersionPort port in versionPorts.Load().Where(port => port.Freed is null))
        {
            if (keys.Contains(new ReleaseKey(port.Application, port.Version)))
                ports.Register(port.Application, port.Version, new ManagedPort(port.Protocol, port.Port), PortSource.Guest);
        }
    }
}
