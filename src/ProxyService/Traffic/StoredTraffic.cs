using System.Collections.Immutable;

namespace VersionManager.ProxyService.Traffic;

/// <summary>The strategy fields of a <see cref="TrafficRecord"/> in <c>versions.json</c>.</summary>
internal sealed record StoredTraffic(
    long Generation,
    Standing Standing,
    IReadOnlyList<Version> Stale,
    IReadOnlyDictionary<Version, bool> CutoverVersions,
    IReadOnlyDictionary<Version, int> AttemptsLeft,
    Cluster Cluster,
    PendingCutover? Pending,
    CutoverResult? Last,
    Version? LastServed = null,
    IReadOnlyList<Version>? SingleVersions = null,
    RolloutHold? Rollout = null,
    Version? Demoted = null,
    IReadOnlyList<Version>? Previous = null
)
{
    /// <summary>Whether a record has anything to store here.</summary>
    public static bool IsNeeded(TrafficRecord record) =>
        record.IsExclusive
        || record.IsSingle
        || record.Rollout is not null
        || !record.Stale.IsEmpty
        || record.Generation > 0
        || record.Cluster.Members.Count > 0;

    public static StoredTraffic Of(TrafficRecord record) =>
        new(
            record.Generation,
            record.Standing,
            [.. record.Stale.Order()],
            record.CutoverVersions,
            record.AttemptsLeft,
            record.Cluster,
            record.Pending,
            record.Last,
            record.LastServed,
            [.. record.SingleVersions.Order()],
            record.Rollout,
            record.Demoted,
            record.Previous
        );

    public TrafficRecord ToRecord() =>
        new()
        {
            Generation = Generation,
            Standing = Standing,
            Stale = [.. Stale],
            CutoverVersions = CutoverVersions.ToImmutableDictionary(),
            AttemptsLeft = AttemptsLeft.ToImmutableDictionary(),
            Cluster = Cluster,
            Pending = Pending,
            Last = Last,
            LastServed = LastServed,
            SingleVersions = [.. SingleVersions ?? []],
            Rollout = Rollout,
            Demoted = Demoted,
            Previous = [.. Previous ?? []],
        };
}
