using VersionManager.Contracts.Comparisons;
using VersionManager.Contracts.Health;
using VersionManager.GatewayService.Comparison.Responses;

namespace VersionManager.GatewayService.Comparison.Findings;

/// <summary>
/// The counts and examples of one comparison. Noise is left out only when they are read, so that what is learned later also
/// applies to earlier requests.
/// </summary>
internal sealed class ComparisonLedger(IReadOnlyList<IgnoreRule> rules, NoiseTable noise, DateTimeOffset since)
{
    public const string Varies = "changes between reads of the active version";

    private const int MaxGroups = 1000;
    private const int MaxListed = 200;
    private const int MaxExamples = 3;
    private const int MaxCombinations = 2000;
    private const int MaxNameLength = 300;

    private static readonly (string Route, string Field) Overflow = ("(other routes)", "(other fields)");

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Route, string Field), Group> _groups = [];
    private readonly Dictionary<(string Route, string Field), NoisyField> _tolerated = [];

    // The number of requests that differed in exactly these groups.
    private readonly Dictionary<string, (Group[] Groups, long Count)> _combinations = [];
    private readonly RequestCounters _active = new();
    private readonly RequestCounters _shadow = new();
    private long _compared;
    private long _otherDiffering;
    private long _skipped;
    private long _inconclusive;

    /// <summary>Tells which fields the rules ignore in a request; null if no rule applies to it.</summary>
    public Func<string, bool>? IgnoredIn(string method, string path, string template)
    {
        IgnoreRule[] applying = [.. rules.Where(rule => rule.AppliesTo(method, template) || rule.AppliesTo(method, path))];
        return applying.Length == 0 ? null : field => applying.Any(rule => rule.Covers(field));
    }

    public void Skip() => Interlocked.Increment(ref _skipped);

    /// <summary>Counts a request whose difference may not be the shadow's fault.</summary>
    public void SkipInconclusive()
    {
        Skip();
        Interlocked.Increment(ref _inconclusive);
    }

    public void RecordLatency(TimeSpan active, TimeSpan shadow)
    {
        _active.Record(active, isError: false);
        _shadow.Record(shadow, isError: false);
    }

    /// <summary>Lists a field whose difference did not count.</summary>
    public void Tolerate(string route, string field, string reason, Lazy<CredentialFilter> filter)
    {
        lock (_gate)
        {
            if (_tolerated.Count < MaxListed && !_tolerated.ContainsKey((route, field)))
                _tolerated[(route, field)] = new NoisyField(Display(route, filter), Display(field, filter), reason);
        }
    }

    /// <summary>Counts a compared request.</summary>
    public void Record(string route, IReadOnlyCollection<FieldDifference> differences, Lazy<CredentialFilter> filter)
    {
        lock (_gate)
        {
            _compared++;
            if (differences.Count == 0)
                return;
            var groups = new List<Group>();
            foreach (FieldDifference difference in differences)
            {
                if (GroupOf((route, difference.Field), filter) is not { } group || groups.Contains(group))
                    continue;
                groups.Add(group);
                group.Count++;
                if (group.Examples.Count < MaxExamples)
                    group.Examples.Add(filter.Value.Describe(difference));
            }
            string key = string.Join(',', groups.Select(group => group.Number).Order());
            if (_combinations.TryGetValue(key, out (Group[] Groups, long Count) known) || _combinations.Count < MaxCombinations)
                _combinations[key] = (known.Groups ?? [.. groups], known.Count + 1);
            else if (!groups.All(IsNoise))
                _otherDiffering++;
        }
    }

    public ComparisonInfo Read(string shadowId, Version version)
    {
        lock (_gate)
        {
            HashSet<Group> noisy = [.. _groups.Values.Where(IsNoise)];
            IEnumerable<ResponseDifference> differences = _groups
                .Values.Except(noisy)
                .OrderByDescending(group => group.Count)
                .Take(MaxListed)
                .Select(group => new ResponseDifference(group.Route, group.Field, group.Count, [.. group.Examples]));
            IEnumerable<NoisyField> fields = noisy
                .Take(MaxListed)
                .Select(group => new NoisyField(group.Route, group.Field, Varies))
                .Concat(_tolerated.Values)
                .DistinctBy(field => (field.Route, field.Field));
            return new ComparisonInfo(shadowId, version, since, [.. differences], [.. fields])
            {
                Compared = _compared,
                Differing =
                    _otherDiffering + _combinations.Values.Sum(entry => noisy.IsSupersetOf(entry.Groups) ? 0 : entry.Count),
                Skipped = Volatile.Read(ref _skipped),
                Inconclusive = Volatile.Read(ref _inconclusive),
                ActiveLatency = _active.Read().Latency,
                ShadowLatency = _shadow.Read().Latency,
            };
        }
    }

    private static string Display(string name, Lazy<CredentialFilter> filter) =>
        filter.Value.RedactKnown(name) is var text && text.Length > MaxNameLength ? text[..MaxNameLength] + "…" : text;

    private bool IsNoise(Group group) => noise.IsNoise(group.Key.Route, group.Key.Field);

    private Group? GroupOf((string Route, string Field) key, Lazy<CredentialFilter> filter)
    {
        if (_groups.Count >= MaxGroups && !_groups.ContainsKey(key))
        {
            if (noise.IsNoise(key.Route, key.Field))
                return null;
            key = Overflow;
        }
        if (!_groups.TryGetValue(key, out Group? group))
            _groups[key] = group = new Group(_groups.Count, key, Display(key.Route, filter), Display(key.Field, filter));
        return group;
    }

    private sealed class Group(int number, (string Route, string Field) key, string route, string fieldName)
    {
        public int Number => number;

        public (string Route, string Field) Key => key;

        public string Route => route;

        public string Field => fieldName;

        public long Count { get; set; }

        public List<DifferenceExample> Examples { get; } = [];
    }
}
