namespace VersionManager.ProxyService.Traffic;

/// <summary>The rules without a cutover: a version is promoted once it has caught up, and clients fall back if it
/// exits.</summary>
internal static class OverlapRules
{
    public static TrafficRecord Next(TrafficRecord record, TrafficEvent happened, VersionFacts versions) =>
        happened switch
        {
            TrafficEvent.VersionStarted e when !record.Stale.Contains(e.Version) => Start(record, e.Version),
            TrafficEvent.CaughtUp e when Candidates(record, versions).Contains(e.Version) => Promote(record, e.Version, versions),
            TrafficEvent.FleetCaughtUp e => record with { ReadWatermark = e.Version },
            TrafficEvent.VersionExited or TrafficEvent.VersionsChanged => LowerWatermark(
                ReplaceActive(record, versions),
                versions
            ),
            _ => record,
        };

    /// <summary>The version that gets clients if <paramref name="without"/> stops. One that lacks writes is the last
    /// choice.</summary>
    public static Version? Fallback(TrafficRecord record, VersionFacts versions, Version? without = null)
    {
        Version[] candidates =
        [
            .. Candidates(record, versions)
                .Where(version => version != without && !SingleRules.AwaitsPromotion(record, version, versions)),
        ];
        return candidates.Contains(record.Active)
            ? record.Active
            : candidates.Where(record.InSync.Contains).Max() ?? candidates.Max();
    }

    private static IEnumerable<Version> Candidates(TrafficRecord record, VersionFacts versions) =>
        versions.Serving.Except(record.Stale);

    private static TrafficRecord Start(TrafficRecord record, Version version) =>
        (record.Active is null ? FallBackTo(record, version) : record) with
        {
            ReadWatermark = record.ReadWatermark ?? version,
        };

    // An older version that was only restarted does not take clients from a newer one.
    private static TrafficRecord Promote(TrafficRecord record, Version version, VersionFacts versions)
    {
        TrafficRecord next = record with { InSync = record.InSync.Add(version) };
        return record.Active > version && versions.Serving.Contains(record.Active) ? next : Activate(next, version);
    }

    // With no other version to fall back to, the active one stays so while it restarts.
    private static TrafficRecord ReplaceActive(TrafficRecord record, VersionFacts versions)
    {
        if (Fallback(record, versions) is { } fallback)
            return fallback == record.Active ? record : FallBackTo(record, fallback);
        return record.Active is { } active && versions.IsStopped(active) ? record with { Active = null } : record;
    }

    private static TrafficRecord FallBackTo(TrafficRecord record, Version version)
    {
        TrafficRecord next = Activate(record, version);
        return next.InSync.IsEmpty ? next with { InSync = [version] } : next;
    }

    // Newer versions miss the writes that this one gets from now on.
    private static TrafficRecord Activate(TrafficRecord record, Version version) =>
        record with
        {
            Active = version,
            InSync = record.InSync.Except(record.InSync.Where(other => other > version)),
        };

    // A stopped version has missed writes if it returns.
    private static TrafficRecord LowerWatermark(TrafficRecord record, VersionFacts versions) =>
        record.ReadWatermark <= versions.Wanted.Max()
            ? record
            : record with
            {
                ReadWatermark = versions.Wanted.Where(record.InSync.Contains).Max() ?? versions.Wanted.Max(),
            };
}
