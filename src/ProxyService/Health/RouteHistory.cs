using VersionManager.Contracts.Health;

namespace VersionManager.ProxyService.Health;

/// <summary>A version's cumulative counters by route, now and a short while ago. A longer history would be too large.</summary>
/// <param name="Latest">The last reading.</param>
/// <param name="Earlier">A reading from one to two minutes ago; empty until there is one.</param>
internal sealed record RouteHistory(IReadOnlyList<RouteCount> Latest, IReadOnlyList<RouteCount> Earlier)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    public static RouteHistory Empty { get; } = new([], []);

    private IReadOnlyList<RouteCount> Next { get; init; } = [];

    private TimeSpan Due { get; init; }

    public RouteHistory Add(IReadOnlyList<RouteCount> reading, TimeSpan now) =>
        now < Due ? this with { Latest = reading } : new(reading, Next) { Next = reading, Due = now + Interval };
}
