using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.ShadowRecords;

namespace VersionManager.ProxyService.Shadows;

/// <summary>What the preparation and the removal of a shadow work with.</summary>
internal sealed record ShadowParts(
    ShadowTable Table,
    ShadowAdmission Admission,
    ShadowGuests Guests,
    ShadowHooks Hooks,
    ShadowDisk Disk,
    ReleaseStore Store,
    IRoutePublisher Routes,
    IGateways Gateways,
    TimeProvider Clock,
    ILogger<ShadowRunner> Log
);
