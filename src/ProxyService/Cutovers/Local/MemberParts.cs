using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Routes;
using VersionManager.ProxyService.Shadows;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Cutovers.Local;

/// <summary>What a <see cref="LocalMember"/> works with.</summary>
/// <remarks>The data path is resolved late, because it is what passes peers' connections to the members.</remarks>
internal sealed record MemberParts(
    OwnAddress Self,
    VersionTable Versions,
    CutoverChecks Checks,
    CutoverHooks Hooks,
    SharedDecisions Decisions,
    VersionRoles Roles,
    IRoutePublisher Routes,
    Func<IDataPath> Path,
    IGateways Gateways,
    ShadowRunner Shadows,
    StatusBoard Board,
    TimeProvider Clock,
    ILogger<LocalMember> Log
);
