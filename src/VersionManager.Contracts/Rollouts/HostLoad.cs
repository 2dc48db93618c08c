using VersionManager.Contracts.Health;

namespace VersionManager.Contracts.Rollouts;

/// <summary>How much slower the hosts were during some requests than during their baseline.</summary>
/// <param name="Factor">The slowdown of a request that computes for many time slices.</param>
/// <param name="Milliseconds">The delay of a short one, which waits for a processor whatever its length.</param>
internal readonly record struct HostLoad(double Factor, double Milliseconds)
{
    // About a time slice. A shorter wait multiplies the time of a poll, but not that of longer work.
    private const double SliceMilliseconds = 1;
    private const double Noticeable = 1.5;

    // A greater allowance would hide even a very slow release.
    private const double MaxFactor = 16;

    // A request wakes the application as well as the gateway.
    private const double WaitsPerRequest = 2;

    public static HostLoad Same { get; } = new(1, 0);

    /// <summary><see cref="Same"/> unless the polls were clearly slower. Their tail is too noisy to compare.</summary>
    public static HostLoad Between(RequestStatistics now, RequestStatistics old, double quantile)
    {
        quantile = Math.Min(quantile, 0.75);
        if (now.PollTimes?.Quantile(quantile) is not { } poll || old.PollTimes?.Quantile(quantile) is not { } usual)
            return Same;
        double factor = (poll + SliceMilliseconds) / (usual + SliceMilliseconds);
        return factor < Noticeable ? Same : new(Math.Min(factor, MaxFactor), WaitsPerRequest * (poll - usual));
    }
}
