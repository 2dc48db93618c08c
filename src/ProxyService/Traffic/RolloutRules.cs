using VersionManager.Contracts.Rollouts;

namespace VersionManager.ProxyService.Traffic;

/// <summary>How a rollout restricts <see cref="OverlapRules"/>: they do not see its version until that is promoted.</summary>
internal static class RolloutRules
{
    /// <summary>Updates the hold.</summary>
    public static TrafficRecord Track(TrafficRecord record, TrafficEvent happened, VersionFacts versions) =>
        record with
        {
            Rollout = (record.Rollout, happened) switch
            {
                ({ } hold, TrafficEvent.RolloutChanged { Hold: { } next }) when hold.Id == next.Id => Revise(record, hold, next),
                (_, TrafficEvent.RolloutChanged e) => e.Hold is null ? null : Begin(record, e.Hold, versions),
                ({ IsOpen: true, IsRejected: false } hold, TrafficEvent.CanaryFailed e) when e.Id == hold.Id => hold with
                {
                    Failure = PrintableText.Of(e.Reason),
                },
                ({ } hold, TrafficEvent.CaughtUp e) when e.Version == hold.Version => hold with
                {
                    IsCaughtUp = versions.Serving.Contains(e.Version),
                },
                ({ } hold, TrafficEvent.VersionExited e) when e.Version == hold.Version => hold with { IsCaughtUp = false },
                ({ Baseline: null } hold, _) when record.Active < hold.Version => hold with { Baseline = record.Active },
                _ => record.Rollout,
            },
        };

    /// <summary>Promotes or demotes the version as the hold says, and drops a hold that has nothing left to do.</summary>
    public static TrafficRecord Enforce(TrafficRecord record, VersionFacts versions)
    {
        if (record.Rollout is not { } hold)
            return record;

        TrafficRecord next = (record.IsExclusive, Withholds(record, hold.Version, versions), record.Active == hold.Version) switch
        {
            (false, true, true) => OverlapRules.Next(record, new TrafficEvent.VersionsChanged(), Eligible(record, versions)),
            (false, false, false) when hold.IsCaughtUp => OverlapRules.Next(
                record,
                new TrafficEvent.CaughtUp(hold.Version),
                versions
            ),
            _ => record,
        };
        bool isDone = hold.State == RolloutState.Completed && next.Active >= hold.Version;
        return isDone || (!hold.IsOpen && versions.HasTombstone(hold.Version)) ? next with { Rollout = null } : next;
    }

    /// <summary>The versions that may become active.</summary>
    public static VersionFacts Eligible(TrafficRecord record, VersionFacts versions) =>
        record.Rollout?.Version is { } held && Withholds(record, held, versions)
            ? versions with
            {
                Serving = [.. versions.Serving.Except([held])],
                Wanted = [.. versions.Wanted.Except([held])],
            }
            : versions;

    /// <summary>Whether a version must not become active. The only version of a node always may.</summary>
    public static bool Withholds(TrafficRecord record, Version version, VersionFacts versions) =>
        record.Rollout is { } hold
        && hold.Version == version
        && !hold.Allows(MemberStage.Promoted)
        && versions.Wanted.Any(other => other < version && !record.Stale.Contains(other));

    /// <summary>Whether a version gets no requests at all, not even replicated writes.</summary>
    public static bool Closes(TrafficRecord record, Version version, VersionFacts versions) =>
        version != record.Active && Withholds(record, version, versions) && !record.Rollout!.Allows(MemberStage.Canary);

    /// <summary>The canary and its clients; null if there is none.</summary>
    public static CanaryRoute? CanaryOf(TrafficRecord record, VersionFacts versions) =>
        record is { IsExclusive: false, Rollout: { Stage: MemberStage.Canary, IsRejected: false, IsCaughtUp: true } hold }
        && !hold.IsSuspected
        && hold.Version != record.Active
        && versions.Serving.Contains(hold.Version)
        && !record.Fenced.Contains(hold.Version)
            ? new CanaryRoute(hold.Version, hold.Canary ?? new CanaryRule())
            : null;

    // A version that is active already may have data, so a new rollout leaves it its clients.
    private static RolloutHold Begin(TrafficRecord record, RolloutHold hold, VersionFacts versions) =>
        record.Active == hold.Version
            ? hold with
            {
                Stage = MemberStage.Promoted,
                Baseline = versions.Wanted.Where(other => other < hold.Version).Max(),
                IsCaughtUp = versions.Serving.Contains(hold.Version),
            }
            : hold with
            {
                Baseline = record.Active,
            };

    // An operator who suspends the rollout may not have seen its latest revision.
    private static RolloutHold Revise(TrafficRecord record, RolloutHold hold, RolloutHold next) =>
        hold with
        {
            Stage = next.Stage > hold.Stage ? next.Stage : hold.Stage,
            State =
                hold.State is RolloutState.RollingBack or RolloutState.RolledBack && !next.IsRejected ? hold.State : next.State,
            Members = next.Members,
            Canary = next.Canary,
            IsSuspected = next.IsSuspected,
            // What the old version was sent during a suspicion must be migrated before the clients leave it again.
            IsCaughtUp = hold.IsCaughtUp && !(hold.IsSuspected && !next.IsSuspected && record.Active != hold.Version),
        };
}
