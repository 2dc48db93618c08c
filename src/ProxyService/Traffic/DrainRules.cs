namespace VersionManager.ProxyService.Traffic;

/// <summary>How long the drains and fences last that stops ask for. A stop that resumes after a restart asks again.</summary>
internal static class DrainRules
{
    public static TrafficRecord Next(TrafficRecord record, TrafficEvent happened)
    {
        TrafficRecord next = happened switch
        {
            TrafficEvent.DrainRequested e => record with { Draining = record.Draining.Add(e.Version) },
            TrafficEvent.FenceRequested e => record with { Fenced = record.Fenced.Add(e.Version) },
            TrafficEvent.VersionExited e => record with
            {
                Draining = record.Draining.Remove(e.Version),
                Fenced = record.Fenced.Remove(e.Version),
            },
            TrafficEvent.FenceLifted e => record with { Fenced = record.Fenced.Remove(e.Version) },
            _ => record,
        };
        return next.Active is { } active ? next with { Fenced = next.Fenced.Remove(active) } : next;
    }
}
