using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Rollouts;
using VersionManager.Fleet.Rollbacks;
using VersionManager.Fleet.Stopping;

namespace VersionManager.Fleet.Rollouts;

/// <summary>Turns a release, a fleet and the operator's choices into the first record of a rollout. It is pure.</summary>
internal sealed class RolloutPlanner(ReleaseManifest release, FleetSnapshot fleet, RolloutOptions options)
{
    private const double DefaultMemoryRatio = 3;

    public NodeSnapshot[] Pending { get; } = fleet.Pending(release.Version);

    /// <summary>Whether clients move only by cutover. An earlier release can require that too.</summary>
    public bool IsCutover { get; } = release.NeedsCutover() || fleet.Nodes.Any(node => node.Traffic.NeedsCutover());

    public bool SwitchesTogether =>
        IsCutover && (release.Clustered || fleet.Nodes.Any(node => node.Traffic is { IsClustered: true }));

    public bool IsFirstDeployment => Pending.All(node => node.Active is null);

    public bool LacksReverseHook => IsCutover && !IsFirstDeployment && release.Hooks.Reverse is null;

    public Consent Consent => options.Consent.With(StateRules.AcceptedBy(release).Names);

    public int Budget => NodeCount.Parse(options.FailureBudget)?.RoundedDown(fleet.Nodes.Count) ?? 0;

    public WaveLayout Layout => SwitchesTogether ? new WaveLayout(Pending, []) : WaveLayout.Of(Pending, options);

    public OldVersions Old => field ??= new(release, fleet, options, IsCutover);

    /// <summary>The nodes that run the rollout's shadow. A shadow reaches only other shadows, so peers need one too.</summary>
    public NodeSnapshot[] ShadowNodes
    {
        get
        {
            NodeSnapshot[] able =
            [
                .. Pending.Where(node => options.Shadow is not null && node is { Error: null, Active: not null }),
            ];
            return StartsEverywhere || SwitchesTogether ? able
                : Layout.Canaries.Intersect(able).ToArray() is [_, ..] canaries ? canaries
                : [.. able.Take(1)];
        }
    }

    /// <summary>Whether the plan has a migration step. A release that serves anywhere is past its migration.</summary>
    public bool Migrates =>
        release.MigratesOnce()
        && Pending.Length > 0
        && !fleet.Nodes.Concat(fleet.Others).Any(node => node.Active == release.Version && !node.HasOtherRelease);

    private bool StartsEverywhere =>
        options.StartEverywhere || release.Clustered || fleet.Nodes.Any(node => node.Peers.Count > 0);

    /// <summary>The first record, for input that passed the preflight checks. It is finished if there is nothing to do.</summary>
    /// <param name="id">The rollout's id.</param>
    /// <param name="digest">The SHA-256 of <c>release.json</c>.</param>
    public RolloutRecord Plan(string id, string digest)
    {
        WaveLayout layout = Layout;
        List<PlanStep> steps = Pending.Length == 0 ? [] : UpgradeSteps(layout);
        steps.Add(new PlanStep(StepKind.Complete, []));
        if (Old.Retired.Length > 0)
            steps.Add(new PlanStep(StepKind.Retire, []));
        if (Old.Pruning is not null)
            steps.Add(new PlanStep(StepKind.Prune, []));
        var plan = new RolloutPlan(digest, steps, options.Times)
        {
            Canaries = Names(layout.Canaries),
            FailureBudget = Budget - fleet.Nodes.Count(node => node.Address is null),
            ScriptGates = options.ScriptGates,
            Baselines = IsCutover ? Baselines() : [],
            // A cutover version holds the data, and must run for its successor to copy that.
            Newcomers = IsCutover ? [] : Names(Pending.Where(node => node is { Error: null, Active: null })),
            SwitchesTogether = SwitchesTogether,
            RollbackLosesData = LacksReverseHook && Consent.Accepts(LeftWrites.RollbackLosesWrites),
            IsFirstDeployment = IsFirstDeployment,
            HasSeparateData = !IsCutover && release.OwnsData() && !release.FansOut(),
            LacksGateway = release.Gateway is null,
            HasHealthHook = release.Hooks.Health is not null,
            Retired = Old.Retired,
            Pruning = Old.Pruning,
            Shadow = ShadowNodes.Length > 0 ? options.Shadow : null,
            Migration = release.MigratesOnce() ? MigrationPlan.Of(fleet, MigrationPlan.DigestOf(release)) : null,
        };
        RolloutMember[] members =
        [
            .. fleet.Addressed.Select(node => new RolloutMember(
                node.Name,
                node.Address!,
                node.Active == release.Version ? MemberStage.Promoted : MemberStage.Waiting
            )),
        ];
        var record = new RolloutRecord(
            release.Application,
            id,
            NextNumber(),
            release.Version,
            Publication(),
            RolloutState.Running,
            members,
            Gates()
        );
        return record.Enter(plan, 0);
    }

    private static string[] Names(IEnumerable<NodeSnapshot> nodes) => [.. nodes.Select(node => node.Name)];

    private GatePolicy Gates()
    {
        // With these statuses, a version that has yet to receive the data leaves a read to the older one.
        IEnumerable<int> fallbacks =
            !IsCutover && release is { Strategy: null, State.Count: > 0, Gateway: { Program: null } gateway }
                ? gateway.Older
                : [];
        return options.Gates.Accepting([.. fallbacks.Select(status => new StatusRule(null, "/*", $"{status}"))]) with
        {
            // A new application has no clients yet.
            MinimumSample = IsFirstDeployment ? 0 : options.Gates.MinimumSample,
            // Copying the data fills a database's caches.
            MaxMemoryRatio = options.Gates.MaxMemoryRatio ?? (IsCutover ? null : DefaultMemoryRatio),
        };
    }

    private List<PlanStep> UpgradeSteps(WaveLayout layout)
    {
        // Nodes start from their own store, so a different release of the version must be replaced first.
        NodeSnapshot first = layout.Canaries.Concat(layout.Waves.SelectMany(wave => wave)).First(node => node.Error is null);
        // The shadows' nodes get it now, so that a shell without the release can start them.
        NodeSnapshot[] shadows = ShadowNodes;
        // A load balancer sends the requests for the canary's assets to any node.
        IEnumerable<NodeSnapshot> assetNodes = Pending.Where(node =>
            release.Gateway?.Assets is not null && node is { Error: null, Active: not null }
        );
        List<PlanStep> steps =
        [
            new(
                StepKind.Upload,
                Names(Pending.Where(node => node == first || node.HasOtherRelease).Union(shadows).Union(assetNodes))
            ),
        ];
        if (shadows.Length > 0)
            steps.Add(new PlanStep(StepKind.Shadow, Names(shadows)));
        if (Migrates)
            steps.Add(new PlanStep(StepKind.Migrate, [first.Name]));
        if (StartsEverywhere && (!SwitchesTogether || IsFirstDeployment))
            steps.Add(new PlanStep(StepKind.Start, Names(Pending)));
        if (options.SplitsClients && !IsFirstDeployment)
        {
            steps.AddRange(
                options
                    .Percentages.DefaultIfEmpty(0)
                    .Select(percent => new PlanStep(
                        StepKind.Split,
                        Names(layout.Canaries),
                        GatePhase.Canary,
                        options.Clients with
                        {
                            Percent = percent,
                        }
                    ))
            );
        }
        steps.AddRange(Promotion(layout.Canaries, GatePhase.Canary));
        if (options.RequireApproval)
            steps.Insert(ApprovalIndex(steps), new PlanStep(StepKind.Approval, []));
        steps.AddRange(layout.Waves.SelectMany(wave => Promotion(wave, GatePhase.Wave)));
        if (options.Times.Bake > 0)
            steps.Add(new PlanStep(StepKind.Observe, Names(Pending), GatePhase.Bake));
        return steps;
    }

    // After the last step that exposes only some clients.
    private int ApprovalIndex(List<PlanStep> steps) =>
        steps.FindLastIndex(step => step.Kind == (SwitchesTogether ? StepKind.Start : StepKind.Split)) is >= 0 and int last
            ? last + 1
            : steps.Count;

    private PlanStep[] Promotion(NodeSnapshot[] nodes, GatePhase phase)
    {
        string[] names = Names(nodes);
        if (names.Length == 0)
            return [];
        // Nodes start a new sample with each step, so the pause of the switch is not counted as latency.
        return IsCutover && !IsFirstDeployment
            ?
            [
                new(StepKind.Start, names, GatePhase.BeforeSwitch),
                new(StepKind.Switch, names),
                new(StepKind.Observe, names, phase),
            ]
            : [new(StepKind.Promote, names, phase)];
    }

    private Dictionary<string, Version> Baselines()
    {
        Version? usual = Pending.Max(node => node.Active);
        return fleet
            .Addressed.Where(node => BaselineOf(node) is not null)
            .ToDictionary(node => node.Name, node => BaselineOf(node)!);

        Version? BaselineOf(NodeSnapshot node) =>
            node.Error is null ? RollbackTargets.Baseline(node.Versions, node.Active, release.Version) : usual;
    }

    // Untrusted records count too, as after a change of keys, but one node must not be able to use up the numbers.
    private long NextNumber()
    {
        const int plausibleLead = 1000;
        long[] numbers =
        [
            .. fleet
                .Reachable.GroupBy(node => node.Status?.Record)
                .SelectMany(same => Enumerable.Repeat(same.Key?.Open().Number ?? 0, same.Count()))
                .Order(),
        ];
        // Nodes that catch up in a rollout of their own lack the latest record, which its members may yet send them.
        long latest = fleet.Latest?.Number ?? 0;
        long credible = Math.Max(latest, numbers[(numbers.Length - 1) / 2]);
        return 1 + Math.Max(latest, numbers.Last(number => number <= credible + plausibleLead));
    }

    private int Publication()
    {
        int generation = fleet.Nodes.Max(node => node.Status?.Generations.GetValueOrDefault(release.Version.ToString())) ?? 0;
        if (fleet.Latest is { IsAborted: true } last && last.Version == release.Version)
            generation = Math.Max(generation, last.Publication + 1);
        return generation + (generation % 2);
    }
}
