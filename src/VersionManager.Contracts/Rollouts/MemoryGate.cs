using static System.FormattableString;

namespace VersionManager.Contracts.Rollouts;

/// <summary>Compares the new version's memory on a node with the most that the old one has used on any.</summary>
internal static class MemoryGate
{
    private const double Megabyte = 1 << 20;
    private const double SlackMegabytes = 64;
    private const double GrowthMegabytes = 8;

    // Garbage collectors let a heap grow with the load, so a moderate excess only pauses.
    private const double ClearExcess = 2;

    /// <summary>Null if there is nothing to compare.</summary>
    public static GateResult? Evaluate(GateComparison data, RolloutSample sample)
    {
        if (data is not { Policy.MaxMemoryRatio: { } ratio, OldMemory: { } peak } || sample.New?.Memory is not { } memory)
            return null;

        (double now, double lowest, double old) = (memory.Bytes / Megabyte, memory.Lowest / Megabyte, peak / Megabyte);
        double limit = Math.Max(old * ratio, old + SlackMegabytes);
        var result = new GateResult(
            GateRules.Memory,
            GateOutcome.Passed,
            Invariant($"The new version uses {now:0} MB of memory, against {old:0} MB for the old version; limit {limit:0} MB."),
            now,
            old,
            limit
        );
        if (now <= limit)
            return data.MayWait && sample.ExpectsRequests && now > old * 1.25 && now > Math.Max(old, lowest) + GrowthMegabytes
                ? result.Inconclusive("It is still growing.")
                : result;

        const string accept = "If that is intended, raise -MaxMemoryRatio.";
        if (sample.ExpectsRequests && data.OldRoutes.Total.Clients == 0)
            return result.Inconclusive($"The old version had no clients. {accept}");
        return now > ClearExcess * limit && lowest > limit && sample.New.UptimeSeconds >= 2 * MemorySample.Seconds
            ? result.Failed().Note(accept)
            : result.Inconclusive(accept);
    }
}
