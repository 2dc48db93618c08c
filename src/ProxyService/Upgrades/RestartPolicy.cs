using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Upgrades;

/// <summary>
/// When a version that should run is started again. A restart boots the guest with the steps of an upgrade, but needs no
/// announcement, waits for no peer and starts no cutover.
/// </summary>
internal static class RestartPolicy
{
    /// <summary>The restart after a guest has exited: at once if it ran for a while, otherwise after a growing delay.</summary>
    public static (UpgradeRecord Record, TimeSpan Delay) AfterExit(
        ReleaseKey key,
        UpgradeRecord? last,
        string? reason,
        UpgradeOptions options,
        DateTimeOffset now
    )
    {
        // If the clock was set back, it is unknown how long the guest ran.
        bool proven = last?.Info.Finished is not { } finished || now < finished || now - finished >= options.Proven;
        int attempt = proven ? 1 : last!.Info.Attempt + 1;
        UpgradeRecord record = New(key, last, attempt, now);
        return (
            record.With(record.Status with { Reason = reason, Failure = ProblemCode.GuestFailed }),
            proven ? TimeSpan.Zero : options.Retry.BackOff(attempt)
        );
    }

    /// <summary>The restarts when the daemon starts: of every version without a guest, unless an operator cancelled it.</summary>
    public static IEnumerable<UpgradeRecord> AtStartup(VersionView view, UpgradeTable upgrades, DateTimeOffset now) =>
        from key in view.States.Keys
        where view.StateOf(key).ShallRun && !view.Running.Contains(key)
        let last = upgrades.Find(key)
        where last is not { IsStopped: true }
        select New(key, last, attempt: 1, now);

    private static UpgradeRecord New(ReleaseKey key, UpgradeRecord? last, int attempt, DateTimeOffset now)
    {
        var record = UpgradeRecord.New(key, source: null, attempt, last?.Isolation, now);
        return record with { Info = record.Info with { IsRestart = true } };
    }
}
