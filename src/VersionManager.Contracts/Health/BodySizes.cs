using System.Numerics;

namespace VersionManager.Contracts.Health;

/// <summary>Response bodies by size. Bucket 0 has the empty ones, and bucket <c>i</c> the others below 2^i bytes.</summary>
/// <param name="Plain">The counts of bodies without a content encoding. Missing buckets are empty.</param>
/// <param name="Compressed">The counts of the others, by their compressed size without the format's framing.</param>
public sealed record BodySizes(IReadOnlyList<long>? Plain, IReadOnlyList<long>? Compressed)
{
    /// <summary>The number of buckets.</summary>
    public const int Buckets = 12;

    /// <summary>The last bucket has all bodies of at least this many bytes.</summary>
    public const int Large = 1 << (Buckets - 2);

    /// <summary>The bucket of a size.</summary>
    public static int BucketOf(long bytes) => bytes <= 0 ? 0 : BitOperations.Log2((ulong)Math.Min(bytes, Large)) + 1;

    internal BodySizes Since(BodySizes? earlier) => new(Minus(Plain, earlier?.Plain), Minus(Compressed, earlier?.Compressed));

    private static IReadOnlyList<long>? Minus(IReadOnlyList<long>? now, IReadOnlyList<long>? earlier) =>
        now is null || earlier is null
            ? now
            : [.. now.Select((count, bucket) => Math.Max(0, count - earlier.ElementAtOrDefault(bucket)))];
}
