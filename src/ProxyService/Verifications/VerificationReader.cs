using System.Collections.Concurrent;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Traffic;

namespace VersionManager.ProxyService.Verifications;

/// <summary>Turns the output of this node's hooks into records, and logs their repairs.</summary>
internal sealed partial class VerificationReader(OwnAddress self, TimeProvider clock, ILogger<VerificationReader> log)
{
    private readonly ConcurrentDictionary<ReleaseKey, string?> _lastRepairs = new();

    /// <summary>The record of a run that has succeeded or failed; null if it reported none, or its phase has no copy.</summary>
    public VerificationInfo? Read(ReleaseKey key, string phase, CommandResult result)
    {
        if (
            phase is not ("precopy" or "final" or "verify" or "follow" or "waiting")
            || VerificationOutput.Read(result.Output, self.Value, phase, clock.GetUtcNow()) is not { } record
        )
            return null;
        string? repairs = VerificationInfo.DescribeRepairs(key.Application, [record]).FirstOrDefault();
        // A follow hook may list the same repairs every ten seconds.
        if (repairs is not null && (phase is not ("follow" or "waiting") || _lastRepairs.GetValueOrDefault(key) != repairs))
            LogRepaired(log, repairs);
        _lastRepairs[key] = repairs;
        return record;
    }

    [LoggerMessage(EventIds.CopyRepaired, LogLevel.Warning, "{Repairs}")]
    private static partial void LogRepaired(ILogger log, string repairs);
}
