using System.Collections.Concurrent;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Traffic;

namespace VersionManager.ProxyService.Versions;

/// <summary>The traffic plans of all applications, and the state that they were made from.</summary>
internal sealed class NodeTraffic
{
    private static readonly TrafficPlan None = new([]);
    private readonly ConcurrentDictionary<ReleaseKey, ReleaseManifest?> _manifests = new();
    private readonly Func<ReleaseKey, ReleaseManifest?> _find;

    public NodeTraffic(VersionView view, IReadOnlyList<GuestInfo> guests, Func<ReleaseKey, ReleaseManifest?> findManifest)
    {
        (View, Guests, _find) = (view, guests, findManifest);
        Plans = view.Traffic.Keys.Union(view.Running.Select(key => key.Application)).ToDictionary(name => name, Plan);
    }

    public VersionView View { get; }

    public IReadOnlyList<GuestInfo> Guests { get; }

    /// <summary>The plan of each application that has a record or runs.</summary>
    public IReadOnlyDictionary<string, TrafficPlan> Plans { get; }

    public TrafficPlan PlanOf(string application) => Plans.GetValueOrDefault(application, None);

    /// <summary>The guest of a version; null if it has none.</summary>
    public GuestInfo? GuestOf(ReleaseKey key) => Guests.Of(key);

    /// <summary>A version's release as it was when the plans were made; null if the node did not have it.</summary>
    public ReleaseManifest? ManifestOf(ReleaseKey key) => _manifests.GetOrAdd(key, _find);

    /// <summary>Whether the gateway can reach a version.</summary>
    public bool IsRouted(ReleaseKey key) =>
        View.Running.Contains(key) && GuestOf(key)?.State == GuestState.Running && ManifestOf(key)?.Gateway is not null;

    private TrafficPlan Plan(string application)
    {
        TrafficRecord record = View.TrafficOf(application);
        VersionFacts facts = View.FactsOf(application);
        IEnumerable<Version> versions = Guests
            .Where(guest => guest.Application == application)
            .Select(guest => guest.Version)
            .Union(View.Running.Where(key => key.Application == application).Select(key => key.Version))
            .Union(facts.Wanted)
            .Union(record.Active is { } active ? record.Fenced.Add(active) : record.Fenced);
        return AdmissionRules.Plan(
            record,
            facts,
            [
                .. from version in versions
                let key = new ReleaseKey(application, version)
                select new PlacedVersion(
                    version,
                    ManifestOf(key),
                    HasGuest: GuestOf(key) is not null,
                    View.Running.Contains(key),
                    IsRouted(key),
                    View.TakesClients(key)
                ),
            ]
        );
    }
}
