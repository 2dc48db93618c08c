using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Health;
using VersionManager.Contracts.Rollouts;
using VersionManager.ProxyService.Gates;
using VersionManager.ProxyService.Health;

namespace VersionManager.ProxyService.Tests.Gates;

/// <summary>A service with log-normal latency. For its first seconds, it is ten times slower, as writes always are.</summary>
internal sealed record Service(
    double Milliseconds,
    double Errors = 0,
    double Hangs = 0,
    double Sigma = 0.4,
    double ColdSeconds = 0,
    double Writes = 0,
    double ColdShare = 1
);

/// <summary>Feeds seeded random requests through the daemon's histories and windows into the gates.</summary>
internal sealed class ModelFleet
{
    private const double Tick = 0.2;
    private const double GatewayMilliseconds = 0.3;

    private readonly Random _random;
    private readonly Node[] _nodes;
    private readonly int _rate;
    private double _now;
    private double _spikeEnd;
    private int _step;

    public ModelFleet(int seed, int nodes, Service? old, Service candidate, int requestsPerSecond = 50)
    {
        (_random, Old, New, _rate) = (new Random(seed), old, candidate, requestsPerSecond);
        _nodes = [.. Enumerable.Range(1, nodes).Select(number => new Node($"n{number}"))];
        Advance(seconds: 5);
    }

    public ModelFleet(Site site, int seed, int nodes, int requestsPerSecond)
    {
        (_random, Old, New, _rate, Policy) = (new Random(seed), new(0), new(0), requestsPerSecond, new() { MaxMemoryRatio = 3 });
        _nodes = [.. Enumerable.Range(0, nodes).Select(i => new Node($"n{i + 1}") { Site = new(site, i, _random, seed) })];
        Advance(seconds: 20);
    }

    public int Affected => _nodes.Sum(node => node.Site!.Affected);

    public Service? Old { get; set; }

    public Service New { get; set; }

    public GatePolicy Policy { get; init; } = new();

    public double CanaryShare { get; init; } = 0.25;

    public IReadOnlyList<GateResult> Results { get; private set; } = [];

    /// <summary>Raises the first nodes to a stage, which loads the host for up to 4 s, and polls as an operator does.</summary>
    public GateOutcome RunStep(int nodes, MemberStage stage, double observe = 0, double tick = Tick)
    {
        string[] targets = [.. _nodes.Take(nodes).Where(node => node.Stage < stage).Select(node => node.Name)];
        (_step, _spikeEnd) = (_step + 1, _now + (4 * _random.NextDouble()));
        foreach (Node node in _nodes.Take(nodes))
            (node.Stage, node.Started) = (stage, node.Started ?? _now);
        RolloutMember[] members = [.. _nodes.Select(node => new RolloutMember(node.Name, "", node.Stage))];
        var record = new RolloutRecord("shop", "", 1, new(2, 0), 0, RolloutState.Running, members, Policy) { Step = _step };
        for (double start = _now; ; Advance(tick))
        {
            bool isFinal = _now >= start + observe + 60;
            Dictionary<string, RolloutSnapshot> snapshots = _nodes.ToDictionary(node => node.Name, Snapshot);
            Results =
            [
                .. GateRules.Evaluate(
                    record,
                    snapshots.ToDictionary(node => node.Key, node => node.Value.OfStep()),
                    targets,
                    isFinal
                ),
                .. _nodes
                    .Take(nodes)
                    .Where(node => node.Site is not null)
                    .Select(node => RolloutGuard.FindFailure(snapshots[node.Name]))
                    .OfType<GateResult>(),
            ];
            GateOutcome outcome = GateRules.Outcome(Results);
            if (isFinal || outcome == GateOutcome.Failed || (outcome == GateOutcome.Passed && _now >= start + observe))
                break;
        }
        return GateRules.Outcome(Results);
    }

    /// <summary>The default plan of Invoke-AppUpgrade. Inconclusive means paused.</summary>
    public GateOutcome RollOut(bool splitsClients = false)
    {
        GateOutcome outcome = splitsClients ? RunStep(1, MemberStage.Canary, observe: 3, tick: 1) : GateOutcome.Passed;
        if (outcome == GateOutcome.Passed)
            outcome = RunStep(1, MemberStage.Promoted, observe: 3, tick: 1);
        return outcome == GateOutcome.Passed && _nodes.Length > 1
            ? RunStep(_nodes.Length, MemberStage.Promoted, tick: 1)
            : outcome;
    }

    /// <summary>The seconds until the first node's guard fails the version; null if it does not in that time.</summary>
    public double? Guard(double seconds, double tick = Tick)
    {
        for (double start = _now; _now < start + seconds; Advance(tick))
        {
            if (RolloutGuard.FindFailure(Snapshot(_nodes[0])) is { } failure)
            {
                Results = [failure];
                return _now - start;
            }
        }
        return null;
    }

    public override string ToString() =>
        $"step {_step} at {_now:0.0} s: {string.Join(' ', Results.Select(result => result.Message))}";

    private RolloutSnapshot Snapshot(Node node)
    {
        bool serves = node.Stage >= MemberStage.Canary;
        var latest = new ReadingPair(Latest(node.New), Latest(node.Old));
        node.Window = (node.Window ?? new("", _step, latest, latest))
            .Advance(_step, latest, node.Old.History, serves)
            .WithMemory(TimeSpan.FromSeconds(_now), node.Site?.Memory(isNew: true), node.Site?.Memory(isNew: false));
        return new(
            new RolloutSample(
                "",
                _step,
                node.Stage,
                serves,
                null,
                null,
                WriteExcess: Old is { Writes: > 0 } ? New.Writes / Old.Writes : 1
            ),
            Policy,
            node.Window,
            serves ? new(node.New, 0, false) : null,
            Old is null ? null : new(node.Old, 0, false),
            TimeSpan.FromSeconds(_now)
        );
    }

    private static Reading Latest(VersionHealth version) => version.History.Latest with { Routes = version.Routes?.Latest ?? [] };

    private VersionHealth Collect(VersionHealth version, GatewayVersionUsage usage, TimeSpan pollTime) =>
        version.AfterRequests(
            version.History.Latest with
            {
                At = TimeSpan.FromSeconds(_now),
            },
            usage,
            usage with
            {
                Requests = version.History.Latest.AllRequests,
                Background = version.History.Latest.Background,
            },
            pollTime
        );

    private void Advance(double seconds)
    {
        _now += seconds;
        foreach (Node node in _nodes)
        {
            double share = node.Stage switch
            {
                MemberStage.Promoted => 1,
                MemberStage.Canary => CanaryShare,
                _ => 0,
            };
            int requests = (int)((_rate * seconds) + _random.NextDouble());
            if (node.Site is { } site)
            {
                site.Run(seconds, requests, share, inRollout: _step > 0);
                (node.Old, node.New) = (
                    Collect(node.Old, site.Usage(isNew: false), site.PollTime),
                    Collect(node.New, site.Usage(isNew: true), site.PollTime)
                );
                continue;
            }
            int selected = Enumerable.Range(0, requests).Count(_ => _random.NextDouble() < share);
            int hung = Enumerable.Range(0, selected).Count(_ => _random.NextDouble() < New.Hangs);
            node.Hung.AddRange(Enumerable.Repeat(_now, hung));
            Service service = _now - node.Started < New.ColdSeconds ? New with { Writes = New.ColdShare } : New;
            node.New = Serve(node.New, service, selected - hung, node.Hung);
            if (Old is not null)
                node.Old = Serve(node.Old, Old, requests - selected, []);
        }
    }

    private VersionHealth Serve(VersionHealth version, Service service, int requests, List<double> hung)
    {
        var counters = new RequestCounters();
        for (int i = 0; i < requests; i++)
        {
            double normal = Math.Sqrt(2 * Exponential()) * Math.Cos(Math.Tau * _random.NextDouble());
            (double delayed, double delay) = _now < _spikeEnd ? (0.9, 40) : (0.3, 3);
            double queued = _random.NextDouble() < delayed ? delay * Exponential() : 0;
            double cost = service.Writes > 0 && _random.NextDouble() < service.Writes ? 10 : 1;
            double latency = GatewayMilliseconds + queued + (cost * service.Milliseconds * Math.Exp(service.Sigma * normal));
            counters.Record(TimeSpan.FromMilliseconds(latency), _random.NextDouble() < service.Errors);
        }
        Reading last = version.History.Latest;
        return version with
        {
            History = version.History.Add(
                last with
                {
                    At = TimeSpan.FromSeconds(_now),
                    Requests = last.Requests.Plus(counters.Read()),
                }
            ),
            Waiting = LatencyHistogram.Of(hung.Select(since => 1000 * (_now - since))),
        };
    }

    private double Exponential() => -Math.Log(1 - _random.NextDouble());

    private sealed class Node(string name)
    {
        public string Name => name;
        public MemberStage Stage { get; set; }
        public ModelSite? Site { get; init; }
        public double? Started { get; set; }
        public SampleWindow? Window { get; set; }
        public VersionHealth Old { get; set; } = Running(1);
        public VersionHealth New { get; set; } = Running(2);
        public List<double> Hung { get; } = [];

        private static VersionHealth Running(int major) =>
            new(new ReleaseKey("shop", new(major, 0)), new HealthHistory(TimeSpan.Zero)) { Checked = HealthState.Healthy };
    }
}
