using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Wire;
using VersionManager.DataPath.Routes;
using VersionManager.Guests.Launch;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Listeners;
using VersionManager.ProxyService.Ports;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.ShadowRecords;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Routes;

/// <summary>Writes traffic plans, guests and ports as the data path's route table.</summary>
internal sealed class RouteTableBuilder(
    IGuestHost guests,
    PortRegistry ports,
    PredecessorRoutes predecessors,
    ReleaseStore releases,
    ShadowTable shadowTable,
    InputScreening screening
)
{
    public RouteTable Build(NodeTraffic traffic, IReadOnlyDictionary<string, ListenerState> listeners)
    {
        PortEntry[] managed = [.. ports.All];
        RouteGuest[] routed =
        [
            // A one-off guest stays in the state Starting, so it can connect out and is never ready.
            .. from guest in traffic.Guests.UnionBy(guests.OneOffs, guest => (guest.Application, guest.Version))
            where guest.State != GuestState.Failed && IPAddress.TryParse(guest.PrivateAddress, out _)
            let key = new ReleaseKey(guest.Application, guest.Version)
            select new RouteGuest(
                guest.Application,
                guest.Version,
                IPAddress.Parse(guest.PrivateAddress),
                // A stopping version keeps its flows, and takes new ones until its guest is told to end.
                traffic.View.TakesPeers(key)
                    && guest.State == GuestState.Running,
                predecessors.Of(key) is { } older ? AddressOf(traffic, key with { Version = older }) : null
            )
            {
                HasIp6 = guest.Ip6Address is not null,
                IsInactiveMember =
                    traffic.View.TrafficOf(key.Application) is { IsClustered: true, Active: { } active }
                    && active != key.Version
                    && traffic.View.StateOf(key with { Version = active }).ShallRun,
                LoopbackClients = releases.Find(key)?.Manifest.LoopbackClients == true,
            },
        ];
        GuestInfo[] poolers = [.. guests.Poolers.Where(guest => guest.State != GuestState.Failed)];
        routed = [.. routed, .. poolers.Select(PoolerRoutes.GuestOf)];
        // Tombstones are announced even where no version of the application runs any more.
        IEnumerable<string> names = routed
            .Select(guest => guest.Application)
            .Concat(managed.Select(port => port.Application))
            .Concat(traffic.Plans.Where(plan => plan.Value.HeldPorts.Count > 0).Select(plan => plan.Key))
            .Concat(traffic.View.Marked)
            .Distinct(StringComparer.Ordinal);
        ShadowRoutes[] shadows = ShadowRoutes.Of(shadowTable.All, guests.Shadows, releases, key => AddressOf(traffic, key));
        return new RouteTable(
            [
                .. names.Select(name =>
                    PoolerName.IsPooler(name)
                        ? PoolerRoutes.ApplicationOf(name, poolers)
                        : ApplicationOf(name, traffic.View, traffic.PlanOf(name), listeners.GetValueOrDefault(name))
                ),
                .. shadows.Select(shadow => shadow.Application),
            ],
            [.. routed, .. shadows.Select(shadow => shadow.Guest)],
            [
                .. managed.Select(port => PortOf(port, traffic.Guests.Concat(poolers))),
                .. shadows.SelectMany(shadow => shadow.Ports),
            ]
        )
        {
            ScreensEphemeralPorts = screening.ScreensEphemeralPorts,
        };
    }

    // A host may have rules only for IPv4, because its programs listen only there. The relay must not open a way around them.
    private RoutePort PortOf(PortEntry port, IEnumerable<GuestInfo> running)
    {
        bool isScreened = screening.Screens(port);
        return new(port.Managed, port.Application)
        {
            IsScreened = isScreened,
            IsIp4Only = TrustsTheNode(port.Application) || (isScreened && !ListensOverIp6()),
        };

        bool ListensOverIp6() => running.Any(guest => guest.Application == port.Application && ListeningPorts.HasTcp6(guest.Pid));
    }

    // A relayed client has the address of the node's own programs, and so would evade a database's bind and its access rules.
    private bool TrustsTheNode(string application) =>
        PoolerName.IsPooler(application)
        || releases.All.Values.Any(release =>
            release.Key.Application == application && File.Exists(Path.Combine(release.Tree, HiddenData.RecipeMarker))
        );

    private RouteApplication ApplicationOf(string name, VersionView view, TrafficPlan plan, ListenerState? listeners) =>
        new(name, view.Announced(name), plan.Default, VersionMark.Digest(view.Marks(name)))
        {
            Canary = plan.Canary,
            HoldsClients = plan.HoldsClients,
            HasHostListeners = listeners?.Scope == ListenerScope.All,
            // The host's listeners are about to open or close.
            SharesPorts = plan.SharesPorts || (listeners is not null && plan.Default is null),
            HeldPorts =
            [
                .. plan.HeldPorts,
                .. (listeners?.MissingPorts ?? []).Select(port => new ManagedPort(TransportProtocol.Tcp, port)),
            ],
            FencesPeers = plan.FencesPeers,
            LoopbackClients = releases.All.Any(release =>
                release.Key.Application == name && release.Value.Manifest.LoopbackClients
            ),
            Release = view.Announced(name) is { } maximal ? releases.Find(new ReleaseKey(name, maximal))?.Digest : null,
        };

    private static IPAddress? AddressOf(NodeTraffic traffic, ReleaseKey key) =>
        traffic.GuestOf(key) is { State: GuestState.Running or GuestState.Stopping } guest
            ? IPAddress.Parse(guest.PrivateAddress)
            : null;
}
