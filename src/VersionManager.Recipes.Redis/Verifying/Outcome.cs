namespace VersionManager.Recipes.Redis.Verifying;

/// <summary>How much of a key to compare.</summary>
internal enum Depth
{
    /// <summary>Its type, length and expiry time, and a stream's ids, groups and pending entries.</summary>
    Summary,
    Elements,
}

internal enum Verdict
{
    Equal,

    /// <summary>Equal in its summary and at its ends. It is too large to read the rest now.</summary>
    Sampled,

    /// <summary>Its value cannot be read.</summary>
    Unreadable,

    /// <summary>Equal but for a stream's ids or groups, whose changes tracking does not report.</summary>
    OtherGroups,

    /// <summary>A difference, unless the key was written meanwhile.</summary>
    Unequal,

    /// <summary>An element differs that was not written meanwhile.</summary>
    Different,
}

/// <summary>The result of comparing a key once.</summary>
/// <param name="Verdict">What was found.</param>
/// <param name="Detail">The difference, or why the key cannot be read.</param>
internal readonly record struct Outcome(Verdict Verdict, string Detail = "")
{
    public bool IsMismatch => Verdict >= Verdict.OtherGroups;

    public bool IsStream { get; init; }

    public bool IsLarge { get; init; }

    public bool IsInSource { get; init; }

    public bool IsInTarget { get; init; }

    /// <summary>In either server.</summary>
    public bool HasExpiry { get; init; }

    public long Bytes { get; init; }

    /// <summary>See <see cref="Part.Cost"/>.</summary>
    public long Cost { get; init; }

    /// <summary>What to compare once a logical copy has restored the key's expiry times.</summary>
    public Depth? Postponed { get; init; }
}

/// <summary>A key in its database.</summary>
internal readonly record struct Key(int Database, string Name)
{
    public override string ToString() => $"db{Database} {Protocol.Words.Key(Name)}";
}
