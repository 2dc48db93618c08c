using VersionManager.Contracts.Releases;

namespace VersionManager.GatewayService.Routes;

/// <summary>The limits of held requests.</summary>
internal sealed record HoldOptions
{
    /// <summary>How long a request waits when no version can take it.</summary>
    public TimeSpan Longest { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The most requests that may wait at once; further ones are refused.</summary>
    public int Limit { get; init; } = 1000;

    /// <summary>Replaces <see cref="Longest"/> while clients are paused.</summary>
    public TimeSpan PausedTimeout { get; init; } = TimeSpan.FromMilliseconds(ReleaseMigration.LongestPauseMilliseconds);

    /// <summary>Replaces <see cref="Limit"/> while clients are paused.</summary>
    public int PausedLimit { get; init; } = 10_000;

    /// <summary>How many requests are held in a pause before new connections are parked unread.</summary>
    public int ParkingThreshold { get; init; } = 500;

    /// <summary>How long an unreachable version may take to leave the routes, or to come back.</summary>
    public TimeSpan Settle { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>How long after a version has left requests wait for its return: writes, so that the version does not miss them,
    /// and reads, if all others lack writes.</summary>
    public TimeSpan Return { get; init; } = TimeSpan.FromSeconds(10);
}
