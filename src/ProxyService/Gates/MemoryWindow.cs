using VersionManager.Contracts.Rollouts;

namespace VersionManager.ProxyService.Gates;

/// <summary>A version's memory during a rollout: its latest readings, and the highest of all.</summary>
internal sealed record MemoryWindow(IReadOnlyList<MemoryWindow.Point> Points, long Peak)
{
    public static MemoryWindow Empty { get; } = new([], 0);

    /// <summary>Null without a reading.</summary>
    public MemorySample? Sample => Points.Count == 0 ? null : new(Points[^1].Bytes, Points.Min(point => point.Bytes), Peak);

    public MemoryWindow Add(TimeSpan now, long? reading) =>
        reading is { } bytes
            ? new(
                [.. Points.Where(point => (now - point.At).TotalSeconds < MemorySample.Seconds), new(now, bytes)],
                Math.Max(Peak, bytes)
            )
            : this;

    internal sealed record Point(TimeSpan At, long Bytes);
}
