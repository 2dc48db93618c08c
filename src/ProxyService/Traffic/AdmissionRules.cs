using VersionManager.Contracts.Rollouts;

namespace VersionManager.ProxyService.Traffic;

/// <summary>The one function that turns a traffic record into each version's admission, share and role.</summary>
internal static class AdmissionRules
{
    /// <summary>The plan that the reconciler applies.</summary>
    /// <param name="record">The application's record.</param>
    /// <param name="versions">The states of its versions.</param>
    /// <param name="placed">The versions that have a guest, should run, or are active or fenced in the record.</param>
    public static TrafficPlan Plan(TrafficRecord record, VersionFacts versions, IReadOnlyList<PlacedVersion> placed)
    {
        CanaryRoute? canary = RolloutRules.CanaryOf(record, versions);
        Version? open = placed.FirstOrDefault(version => version.IsRunning && version.Version == record.Open)?.Version;
        Version[] available = [.. placed.Where(version => IsAvailable(record, version, versions)).Select(v => v.Version)];
        Version[] sharing = record.IsSingle
            ? [.. available.Where(version => version == SingleRules.Choose(record, available, versions))]
            : available;
        Version[] expected =
        [
            .. from version in placed
            where version.Manifest?.Gateway is not null && versions.Wanted.Contains(version.Version)
            select version.Version,
        ];
        return new TrafficPlan([
            .. from version in placed
            where version.IsRunning || version.Version == record.Active || record.Fenced.Contains(version.Version)
            orderby version.Version descending
            select new VersionPlan(
                version.Version,
                version.Version == open || version.Version == canary?.Version ? Admission.Open : Closure(record, version.Version),
                ShareOf(version.Version),
                RoleOf(record, version),
                IsBehind(record, version)
            ),
        ])
        {
            Default = open,
            Canary = canary,
            HoldsClients = record.IsExclusive || record.IsHandingOver,
            IsExclusive = record.IsExclusive,
            SharesPorts = record is { IsHandingOver: true, Handover.InvolvesHost: true },
            HeldPorts = record.Handover?.HeldPorts ?? [],
            IsPaused = record is { IsExclusive: true, Open: null } or { IsHandingOver: true } || IsFinishing(record),
            FencesPeers = FencesPeers(record, placed),
            FinishesRequests = record.FinishesRequests,
            Grace = GraceOf(record),
            Closing = ClosingOf(record),
            Provisional = ProvisionalOf(record, expected),
            Returning = record.ReplicatesWrites
                ?
                [
                    .. expected
                        .Intersect(record.InSync)
                        .Except(record.Stale)
                        .Except(placed.Where(version => version.IsRouted).Select(version => version.Version))
                        .Order(),
                ]
                : [],
        };

        Share ShareOf(Version version) =>
            IsWithheld(record, version, versions) || IsHiddenFromProgram(version) ? Share.Withheld
            : !available.Contains(version) ? Share.None
            : version == canary?.Version && !(record.IsSingle && sharing.Contains(version)) ? Share.Canary
            : !sharing.Contains(version) ? Share.None
            : record.ReplicatesWrites && version == record.Rollout?.Version && version != record.Active ? Share.Writes
            : Share.Full;

        // A gateway program cannot send a version writes without reads.
        bool IsHiddenFromProgram(Version version) =>
            record.Rollout is { IsSuspected: true } hold
            && version == hold.Version
            && version != record.Active
            && placed.Any(other => other.Manifest?.Gateway?.Program is not null);
    }

    // The admission of a version that gets no new connections.
    private static Admission Closure(TrafficRecord record, Version version) =>
        !record.IsExclusive ? (record.Fenced.Contains(version) ? Admission.Fenced : Admission.Draining)
        : version != record.Owner ? Admission.Fenced
        : record.IsFencing(version) ? Admission.Draining
        : Admission.Held;

    private static Closing? ClosingOf(TrafficRecord record) =>
        record switch
        {
            {
                Pending: { Cutover: { MovesClients: true } cutover } and ({ IsCopied: true } or { Stage: > CutoverStage.Copying })
            } => new Closing(cutover.Id, cutover.From, cutover.Grace, cutover),
            { Handover: { Stage: > HandoverStage.Open } handover } when handover.Version == record.Active => new Closing(
                handover.Id,
                handover.Version,
                handover.Grace
            ),
            _ => null,
        };

    private static bool IsFinishing(TrafficRecord record) =>
        record.Handover is { Stage: HandoverStage.Finishing } handover && handover.Version == record.Active;

    private static bool IsWithheld(TrafficRecord record, Version version, VersionFacts versions) =>
        record.IsHandingOver
        || IsFinishing(record)
        || (record.IsExclusive ? version != record.Open : record.Stale.Contains(version))
        || RolloutRules.Closes(record, version, versions);

    // A peer's tombstone does not close an exclusive version: no other has its data.
    private static bool IsAvailable(TrafficRecord record, PlacedVersion version, VersionFacts versions) =>
        version.IsRouted
        && (record.IsExclusive || version.TakesClients)
        && !record.Draining.Contains(version.Version)
        && !IsWithheld(record, version.Version, versions);

    // An owner whose record is unconfirmed stays as it is.
    private static Role? RoleOf(TrafficRecord record, PlacedVersion version) =>
        !version.IsRunning
        || !(
            record.IsExclusive
            || version.Manifest is { Worker: not null } or { Hooks: { Activate: not null } or { Deactivate: not null } }
        )
            ? null
        : version.Version != record.Owner ? new Role(ActiveIn: null)
        : record.Standing == Standing.Confirmed ? new Role(record.Epoch)
        : null;

    // The read watermark rises only after the last wave. A canary without shared data need not wait for it.
    private static bool IsBehind(TrafficRecord record, PlacedVersion version) =>
        record.ReplicatesWrites
        && version.Version > (record.ReadWatermark ?? version.Version)
        && !(
            record.Rollout is { IsCaughtUp: true, IsRejected: false } hold
            && hold.Version == version.Version
            && version.Manifest is { Hooks.Migrate: null } or { Ports.Count: 0 }
        );

    // A cluster's members switch together, and their new versions must reach each other before that.
    private static bool FencesPeers(TrafficRecord record, IReadOnlyList<PlacedVersion> placed) =>
        record.IsStandalone
        && placed.Any(version => version is { HasGuest: true, Manifest.State.Count: > 0 })
        && !placed.Any(version => version is { HasGuest: true, Manifest.Clustered: true });

    private static TimeSpan? GraceOf(TrafficRecord record) =>
        record.NeedsOperator || record.Standing == Standing.Suspended ? TimeSpan.Zero
        : record.Pending is { Cutover: { MovesClients: true } cutover, Stage: >= CutoverStage.Paused } ? cutover.Grace
        : record.IsHandingOver ? record.Handover!.Grace
        : null;

    // An operator who stops the old version gives up the rollback, and writes no longer wait for it.
    private static Version? ProvisionalOf(TrafficRecord record, Version[] expected) =>
        record is { ReplicatesWrites: true, Rollout: { IsOpen: true, Baseline: { } baseline } hold }
        && hold.Version == record.Active
        && !record.Stale.Contains(baseline)
        && expected.Contains(baseline)
            ? hold.Version
            : null;
}
