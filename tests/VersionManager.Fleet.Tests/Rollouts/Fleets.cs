using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Rollouts;
using VersionManager.Fleet.Rollouts;

namespace VersionManager.Fleet.Tests.Rollouts;

/// <summary>Input for the planner: nodes n1, n2, ... that run web 1.0, and a release of 2.0.</summary>
internal static class Fleets
{
    public static readonly Version Old = new(1, 0);
    public static readonly Version New = new(2, 0);
    public static readonly ReleaseManifest Web = new()
    {
        Application = "web",
        Version = New,
        Start = ["run"],
        Ports = ["tcp/7000"],
    };
    public static readonly ReleaseManifest Store = Web with
    {
        Strategy = ReleaseStrategy.Cutover,
        State = ["/data"],
        Hooks = new() { Migrate = ["copy"], Reverse = ["copy"] },
    };

    public static AppVersionInfo Known(Version version, AppVersionState state = AppVersionState.Running) =>
        new("web", version, state, IsDefault: false, IsMaximal: false, null, null, ReleaseBytes: 1, default, null);

    public static FleetSnapshot Of(int count) =>
        new([
            .. Enumerable
                .Range(1, count)
                .Select(n => new NodeSnapshot($"n{n}", $"192.0.2.{n}")
                {
                    Active = Old,
                    Versions = [Known(Old)],
                    Tags = [n % 2 == 0 ? "even" : "odd"],
                }),
        ]);

    public static FleetSnapshot With(this FleetSnapshot fleet, string name, Func<NodeSnapshot, NodeSnapshot> change) =>
        fleet with
        {
            Nodes = [.. fleet.Nodes.Select(node => node.Matches(name) ? change(node) : node)],
        };

    public static RolloutRecord Plan(this FleetSnapshot fleet, ReleaseManifest release, RolloutOptions options) =>
        new RolloutPlanner(release, fleet, options).Plan("00000000000000a1", "digest");
}
