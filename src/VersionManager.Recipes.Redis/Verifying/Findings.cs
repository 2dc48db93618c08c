namespace VersionManager.Recipes.Redis.Verifying;

/// <summary>How many keys a server may have evicted in the pause, and its maxmemory-policy.</summary>
internal readonly record struct Evictions(long Count, string Policy)
{
    /// <summary>Those without an expiry time.</summary>
    public long Lasting => Policy.StartsWith("allkeys", StringComparison.Ordinal) ? Count : 0;

    public bool MayInclude(Outcome key) => (key.HasExpiry ? Count : Lasting) > 0;
}

/// <summary>The keys that the pause has not found equal.</summary>
/// <param name="allowance">See <see cref="Keyspace.Allowance"/>.</param>
internal sealed class Findings(long allowance)
{
    private long _spent;

    public Dictionary<Key, Outcome> Mismatches { get; } = [];

    public Dictionary<Key, Outcome> Sampled { get; } = [];

    /// <summary>Only one server has these, and the other may have evicted them.</summary>
    public Dictionary<Key, Outcome> Evicted { get; } = [];

    public Dictionary<Key, Outcome> Unproven =>
        Mismatches.Concat(Evicted).Concat(Sampled).DistinctBy(entry => entry.Key).ToDictionary();

    /// <summary>A key with a mismatch is read whatever its size, since a sample could miss the difference.</summary>
    public bool MayReadAll(Key key, long cost)
    {
        if (Mismatches.ContainsKey(key))
            return true;
        if (_spent + cost > allowance)
            return false;
        _spent += cost;
        return true;
    }

    public void Note(Key key, Outcome outcome)
    {
        if (outcome.IsMismatch)
            Mismatches[key] = outcome;
        else if (outcome.Verdict == Verdict.Sampled)
            Sampled[key] = outcome;
        else
            Mismatches.Remove(key);
    }

    public void Excuse(Evictions inSource, Evictions inTarget)
    {
        foreach ((Key key, Outcome outcome) in Mismatches.Where(entry => entry.Value.IsInSource != entry.Value.IsInTarget))
        {
            ref Evictions lacking = ref outcome.IsInSource ? ref inTarget : ref inSource;
            if (!lacking.MayInclude(outcome))
                continue;
            lacking = lacking with { Count = lacking.Count - 1 };
            Mismatches.Remove(key);
            Evicted[key] = outcome;
        }
    }
}
