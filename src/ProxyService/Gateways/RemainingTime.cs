namespace VersionManager.ProxyService.Gateways;

/// <summary>Timeouts whose start is stored as a time of day.</summary>
internal static class RemainingTime
{
    /// <summary>How much is left of a time that began then. Where the clock was put back meanwhile, the whole time begins
    /// again.</summary>
    public static TimeSpan Left(this TimeProvider clock, DateTimeOffset? began, TimeSpan time)
    {
        TimeSpan passed = clock.GetUtcNow() - (began ?? DateTimeOffset.MaxValue);
        return passed <= TimeSpan.Zero ? time
            : passed < time ? time - passed
            : TimeSpan.Zero;
    }
}
