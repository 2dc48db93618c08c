namespace VersionManager.Contracts;

/// <summary>The delay before the next attempt, doubling up to a limit.</summary>
/// <param name="First">The delay after the first attempt.</param>
/// <param name="Longest">The limit.</param>
public sealed record Backoff(TimeSpan First, TimeSpan Longest)
{
    // Keeps the shift from overflowing.
    private const int MaximalDoublings = 20;

    /// <summary>The delay after an attempt, 1 for the first.</summary>
    public TimeSpan After(int attempt) => Limited(First.Ticks << Math.Clamp(attempt - 1, 0, MaximalDoublings));

    /// <summary>The delay that follows <paramref name="previous"/>, which is zero if there was none.</summary>
    public TimeSpan Next(TimeSpan previous) => Limited(Math.Max(First.Ticks, 2 * previous.Ticks));

    private TimeSpan Limited(long ticks) => TimeSpan.FromTicks(Math.Min(ticks, Longest.Ticks));
}
