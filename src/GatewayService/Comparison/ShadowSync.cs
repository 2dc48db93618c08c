using VersionManager.Contracts.Comparisons;

namespace VersionManager.GatewayService.Comparison;

/// <summary>Records the writes that a shadow may lack.</summary>
internal sealed partial class ShadowSync(ILogger logger)
{
    private string? _reason;
    private long _dropped;
    private long _duringCopy;

    /// <summary>Marks the shadow as out of sync. The first reason is kept.</summary>
    public void Lose(string reason)
    {
        if (Interlocked.CompareExchange(ref _reason, reason, null) is null)
            OutOfSync(logger, reason);
    }

    public void DropWrite(string reason)
    {
        Lose(reason);
        Interlocked.Increment(ref _dropped);
    }

    public void CountWriteDuringCopy() => Interlocked.Increment(ref _duringCopy);

    public ComparisonInfo AddTo(ComparisonInfo info) =>
        info with
        {
            DroppedWrites = Volatile.Read(ref _dropped),
            OutOfSync = Volatile.Read(ref _reason),
            WritesDuringCopy = Volatile.Read(ref _duringCopy),
        };

    [LoggerMessage(5070, LogLevel.Warning, "The shadow is out of sync: {Reason}")]
    private static partial void OutOfSync(ILogger logger, string reason);
}
