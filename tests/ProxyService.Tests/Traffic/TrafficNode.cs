using System.Collections.Immutable;
using System.Text.Json;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Rollouts;
using VersionManager.Contracts.Wire;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Tests.Traffic;

/// <summary>The pure state of one node with the application "app", driven by scripts such as "start 1; join 2; pause".</summary>
/// <param name="Strategy">The strategy of the versions that start: none, single, cutover or cluster.</param>
/// <param name="View">The state.</param>
internal sealed record TrafficNode(string Strategy, VersionView View)
{
    public const string Self = "10.0.0.1";

    private static readonly string[] Members = [Self, "10.0.0.2", "10.0.0.3"];
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch;
    private static readonly GatewayManifest Gateway = ReleaseManifestReader.ReadGateway(
        JsonElement.Parse("""{"listen":"tcp/80","upstream":81}""")
    );

    private static readonly string[] Commands =
    [
        "start #",
        "start #",
        "start #",
        "migrated #",
        "migrated #",
        "agreed #",
        "exit #",
        "stop #",
        "stopped #",
        "tombstone #",
        "drain #",
        "fence #",
        "sick #",
        "well #",
        "activated",
        "activated",
        "confirmed",
        "confirmed",
        "join #",
        "join #",
        "copied",
        "pause",
        "fence",
        "prepare",
        "commit",
        "abort",
        "give-up",
        "restart",
        "rollout # Standby Running",
        "rollout # Canary Running",
        "rollout # Promoted Running",
        "rollout # Promoted Completed",
        "rollout # Canary RolledBack",
        "canary-failed",
    ];

    public TrafficRecord Record => View.TrafficOf("app");

    public NodeTraffic Traffic => new(View, [.. View.Running.Select(GuestOf)], ManifestOf);

    public TrafficPlan Plan => Traffic.PlanOf("app");

    public static Version V(int major) => new(major, 0);

    public static TrafficNode Run(string strategy, string script) =>
        new TrafficNode(
            strategy,
            new VersionView(
                ImmutableDictionary<ReleaseKey, VersionState>.Empty,
                ImmutableDictionary<string, TrafficRecord>.Empty,
                []
            )
        ).Then(script);

    /// <summary>The transitions of a node under random commands. Most steps of a cutover are followed by the next.</summary>
    public static IEnumerable<(TrafficNode Before, string Command, TrafficNode After)> Walk(string strategy, int seed)
    {
        var random = new Random(seed);
        TrafficNode node = Run(strategy, "start 1");
        for (int step = 0; step < 80; step++)
        {
            string command =
                node.Record.Pending is { } pending && random.Next(3) > 0
                    ? new[] { "pause", "fence", "prepare", "commit" }[(int)pending.Stage]
                    : Commands[random.Next(Commands.Length)].Replace("#", $"{random.Next(1, 4)}", StringComparison.Ordinal);
            TrafficNode next = node.Then(command);
            yield return (node, command, next);
            node = next;
        }
    }

    public TrafficNode Then(string script) =>
        script
            .Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Aggregate(this, (node, command) => node.Do(command.Split(' ')));

    public TrafficNode Then(TrafficEvent happened) => this with { View = View.After("app", happened) };

    /// <summary>What this node tells its peers.</summary>
    public PeerTraffic AsPeer() =>
        new(
            Record.Active,
            Record.IsClustered,
            Record.Standing,
            Record.Cluster,
            Record.Pending,
            Record.Last,
            View.FactsOf("app").Wanted,
            View.FactsOf("app").Serving
        );

    private static GuestInfo GuestOf(ReleaseKey key) =>
        new(
            "app",
            key.Version,
            Isolation.Namespace,
            GuestState.Running,
            key.Version.Major,
            $"169.254.0.{key.Version.Major}",
            0,
            Now,
            null,
            null
        );

    private ReleaseManifest ManifestOf(ReleaseKey key) =>
        new()
        {
            Application = "app",
            Version = key.Version,
            Start = ["server"],
            Ports = ["tcp/7000"],
            State = ["/data"],
            Gateway = Gateway,
            Clustered = Strategy == "cluster",
            Hooks = new ReleaseHooks { Migrate = ["migrate"], Activate = ["activate"] },
        };

    private TrafficNode Do(string[] words)
    {
        Version version = V(words.Length > 1 ? int.Parse(words[1], null) : 0);
        string id = Record.Pending?.Cutover.Id ?? "";
        return words switch
        {
            ["start", _] => With(
                new VersionEvent.Started(Now, Strategy is "cutover" or "cluster", Strategy == "cluster", Strategy == "single")
            ),
            ["exit", _] => With(new VersionEvent.Failed("it exited.", Now)),
            ["stop", _] => With(new VersionEvent.StopAsked(null, false, null, null, Now)),
            ["retire", _] => With(new VersionEvent.StopAsked(MarkKind.Obsolete, false, null, null, Now)),
            ["tombstone", _] => With(
                new VersionEvent.MarkHeard(new VersionMark(VersionCode.Encode(version), false, Now, null, 0), true, null, Now)
            ),
            ["stopped", _] => With(new VersionEvent.Stopped(Now)),
            ["migrated", _] => Then(new TrafficEvent.CaughtUp(version)),
            ["agreed", _] => Then(new TrafficEvent.FleetCaughtUp(version)),
            ["drain", _] => Then(new TrafficEvent.DrainRequested(version)),
            ["fence", _] => Then(new TrafficEvent.FenceRequested(version)),
            ["lift", _] => Then(new TrafficEvent.FenceLifted(version)),
            ["sick" or "well", _] => Then(new TrafficEvent.HealthChanged(version, words[0] == "well")),
            ["activated"] => Then(new TrafficEvent.Activated(Record.Epoch)),
            ["lost"] => Then(new TrafficEvent.RecordLost()),
            ["restart"] => (this with { View = View with { Traffic = View.Traffic.SetItem("app", Record.Durable()) } }).Then(
                new TrafficEvent.DaemonStarted()
            ),
            ["confirmed"] => Then(
                new TrafficEvent.Polled(
                    Self,
                    Record.Epoch,
                    Members.Skip(1).ToDictionary(member => member, _ => AsPeer() with { Pending = null })
                )
            ),
            // As in the daemon, only an application that needs a cutover gets one.
            ["join", _, .. var options] => Record.IsExclusive
                ? Then(new TrafficEvent.Joined(CutoverTo(version, options), !options.Contains("member")))
                : this,
            ["copied"] => Then(new TrafficEvent.Copied(id)),
            ["pause"] => Then(new TrafficEvent.Advanced(id, CutoverStage.Paused)),
            ["fence"] => Then(new TrafficEvent.Advanced(id, CutoverStage.Fenced)),
            ["prepare"] => Then(new TrafficEvent.Advanced(id, CutoverStage.Prepared)),
            ["commit"] => Then(new TrafficEvent.CommitDecided(id)),
            ["abort"] => Then(new TrafficEvent.Aborted(id, "aborted")),
            ["give-up"] => Then(new TrafficEvent.GaveUp(id, "gave up")),
            ["cancel"] => Then(new TrafficEvent.GaveUp(id, CutoverRules.Cancelled)),
            ["etcd-commits"] => Then(new TrafficEvent.Resolved(id, Failure: null)),
            ["etcd-aborts"] => Then(new TrafficEvent.Resolved(id, "etcd aborted")),
            ["rollout", _, var stage, var state] => Then(
                new TrafficEvent.RolloutChanged(
                    new RolloutHold(
                        $"r{version}",
                        version,
                        Enum.Parse<MemberStage>(stage),
                        Enum.Parse<RolloutState>(state),
                        Members,
                        new CanaryRule(10)
                    )
                )
            ),
            ["canary-failed"] => Then(new TrafficEvent.CanaryFailed(Record.Rollout?.Id ?? "", "errors")),
            _ => throw new ArgumentException($"Unknown command: {string.Join(' ', words)}"),
        };

        TrafficNode With(VersionEvent happened) => this with { View = View.After(new ReleaseKey("app", version), happened) };
    }

    private Cutover CutoverTo(Version target, string[] options) =>
        new(
            $"after {Record.Last?.Cutover.Id}",
            Record.Active,
            target,
            options.Contains("member") ? Members[1] : Self,
            Record.IsClustered ? Members : [Self],
            Excluded: [],
            Record.IsClustered ? Record.Cluster.Generation + 1 : null,
            CopiesData: true,
            options.Contains("automatic"),
            MaxPauseMilliseconds: 2000,
            Now
        )
        {
            Store = options.Contains("etcd") ? new DecisionStore("1", "/") : null,
        };
}
