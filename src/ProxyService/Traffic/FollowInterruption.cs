using static System.FormattableString;

namespace VersionManager.ProxyService.Traffic;

/// <summary>The follow hook has reported that an older version does not get the active one's writes.</summary>
/// <param name="Follower">The older version.</param>
/// <param name="Before">The last report in which it did; null if there was none since the switch.</param>
/// <param name="Noticed">The time of the first report in which it did not.</param>
/// <param name="Reason">The hook's latest message.</param>
/// <param name="NeedsRebuild">Whether only a new copy lets it follow again.</param>
internal sealed record FollowInterruption(
    Version Follower,
    FollowLag? Before,
    DateTimeOffset Noticed,
    string? Reason,
    bool NeedsRebuild
)
{
    /// <summary>What a rollback without a copy would lose on the node with this address.</summary>
    public string DescribeLoss(string address)
    {
        string reason = Reason is null ? "" : $" The follow hook said: {Reason}";
        if (Before is null)
            return $"On {address}, {Follower} was not following at {Utc(Noticed)} UTC, nor at any earlier check. "
                + $"Expect to lose every write since the switch.{reason}";
        string lag = Before.Bytes > 0 ? Invariant($", when it was already {Before.Bytes} bytes behind") : "";
        return $"On {address}, replication to {Follower} ended between {Utc(Before.Time)} and {Utc(Noticed)} UTC{lag}. "
            + $"Every later write will be lost.{reason}"
            + (Before.Status is null ? "" : $" Its report before that was: {Before.Status}");
    }

    private static string Utc(DateTimeOffset time) => Invariant($"{time.UtcDateTime:yyyy-MM-dd HH:mm:ss}");
}
