namespace VersionManager.GatewayService.Comparison.Findings;

/// <summary>What repeated reads have shown about the fields that differ. It lasts as long as the shadow.</summary>
internal sealed class NoiseTable(TimeProvider time)
{
    private const int MaxRoutes = 2000;
    private const int MaxFields = 2000;

    private static readonly TimeSpan RecheckInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _requests = [];
    private readonly Dictionary<(string Route, string Field), Evidence> _fields = [];

    /// <summary>Counts a compared read, and the fields in which it differed.</summary>
    public void Observe(string route, IEnumerable<string> fields)
    {
        lock (_gate)
        {
            // Paths that are no ids can fill the table. Only routes that have differed are worth keeping.
            if (_requests.Count >= MaxRoutes + MaxFields)
            {
                HashSet<string> differing = [.. _fields.Keys.Select(key => key.Route)];
                foreach (string other in _requests.Keys.Where(other => !differing.Contains(other)))
                    _requests.Remove(other);
            }
            _requests[route] = _requests.GetValueOrDefault(route) + 1;
            foreach (string field in fields)
            {
                if (_fields.Count < MaxFields && !_fields.ContainsKey((route, field)))
                    _fields[(route, field)] = new Evidence();
                _fields.GetValueOrDefault((route, field))?.Differences += 1;
            }
        }
    }

    /// <summary>
    /// Whether a field changes by itself, and differs in most requests of its route. A field that usually agrees is data, so one
    /// resource that keeps changing cannot hide a wrong value in the others.
    /// </summary>
    public bool IsNoise(string route, string field)
    {
        lock (_gate)
            return _fields.GetValueOrDefault((route, field)) is { Varies: true } evidence && IsUsual(route, evidence);
    }

    /// <summary>Whether a read that differs in this field should be repeated.</summary>
    public bool IsDue(string route, string field)
    {
        lock (_gate)
        {
            if (_fields.GetValueOrDefault((route, field)) is not { } evidence)
                return false;
            return evidence.LastProbe is not { } last
                || time.GetElapsedTime(last) >= RecheckInterval
                || (evidence.Varies && !IsUsual(route, evidence));
        }
    }

    /// <summary>Notes that a read is being repeated for this field.</summary>
    public void Probing(string route, string field)
    {
        lock (_gate)
            _fields.GetValueOrDefault((route, field))?.LastProbe = time.GetTimestamp();
    }

    /// <summary>Records whether the field changed without a write. The latest result counts.</summary>
    public void Conclude(string route, string field, bool varies)
    {
        lock (_gate)
            _fields.GetValueOrDefault((route, field))?.Varies = varies;
    }

    private bool IsUsual(string route, Evidence evidence) => 2 * evidence.Differences >= _requests.GetValueOrDefault(route);

    private sealed class Evidence
    {
        public long Differences { get; set; }

        public long? LastProbe { get; set; }

        public bool Varies { get; set; }
    }
}
