using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.DataPath.Routes;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.ShadowRecords;

namespace VersionManager.ProxyService.Routes;

/// <summary>A shadow's entries in the route table. They have the shadow's name, so its flows match no real version.</summary>
internal sealed record ShadowRoutes(RouteGuest Guest, IReadOnlyList<RoutePort> Ports)
{
    /// <summary>Without a maximal or a default version, it is not announced and gets no client.</summary>
    public RouteApplication Application => new(Guest.Application, Maximal: null, Default: null);

    /// <summary>The entries of all shadows. The relay refuses a guest that has lost its record or its release.</summary>
    /// <param name="records">The shadows' records.</param>
    /// <param name="guests">The shadows' guests.</param>
    /// <param name="releases">Has their ports.</param>
    /// <param name="addressOf">The private address of a real version; null if it does not run.</param>
    public static ShadowRoutes[] Of(
        IEnumerable<ShadowRecord> records,
        IReadOnlyList<GuestInfo> guests,
        ReleaseStore releases,
        Func<ReleaseKey, IPAddress?> addressOf
    ) =>
        [
            .. from record in records
            join guest in guests on record.Guest equals new ReleaseKey(guest.Application, guest.Version)
            let release = releases.Find(record.Key)
            where guest.State != GuestState.Failed && release is not null
            select new ShadowRoutes(
                new RouteGuest(
                    guest.Application,
                    guest.Version,
                    IPAddress.Parse(guest.PrivateAddress),
                    // The members of a cluster become healthy only after they have reached each other.
                    Ready: record.IsLive,
                    record.ReachesSource ? addressOf(record.Source) : null
                ),
                [.. release.Manifest.Ports.Select(port => new RoutePort(ManagedPort.Parse(port), guest.Application)).Distinct()]
            ),
        ];
}
