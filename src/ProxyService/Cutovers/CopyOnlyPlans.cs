using VersionManager.Contracts.Control;
using VersionManager.ProxyService.Traffic;

namespace VersionManager.ProxyService.Cutovers;

/// <summary>The conditions for starting a copy-only cutover, and for continuing it. Each throws a refusal if unmet.</summary>
internal static class CopyOnlyPlans
{
    private const string CancelAdvice = "Stop-StateMigration cancels it, and the next switch copies again.";

    /// <summary>Requires that there is something to copy ahead, and that the members stay the same.</summary>
    public static void RequirePossible(Version target, TrafficRecord record, MemberSelection selection, string? loss)
    {
        // An exclusion is not decided until the commit, which may be days away.
        if (
            record.IsClustered
            && (
                !selection.Excluded.SequenceEqual(record.Cluster.Excluded)
                || selection.Find(member => !member.IsReliable) is not null
            )
        )
            throw Blocked("-CopyOnly cannot change the members.", $"Exclude or include them with version {record.Active} first.");
        if (loss is not null)
            throw Blocked($"Nothing can be copied ahead. {loss}", "Switch without -CopyOnly.");
        Version newer = record.Active > target ? record.Active : target;
        if (record.Active != target && !record.CutoverVersions.ContainsKey(newer))
            throw Blocked($"{newer} does not use the cutover strategy, so it has no pre-copy.", "Switch without -CopyOnly.");
    }

    /// <summary>Returns the pending copy-only cutover, if this node can continue it for the request.</summary>
    public static Cutover RequireWaiting(PendingCutover pending, SwitchRequest request)
    {
        Cutover cutover = pending.Cutover;
        if (request.CopyOnly || request.Version != cutover.To)
            throw new RefusalException(
                ProblemCode.CutoverInProgress,
                $"A copy-only cutover to {cutover.To} is running.",
                CancelAdvice
            );
        // Not CutoverInProgress: an older module would follow the cutover, and wait for a commit that nobody has asked for.
        if (!pending.IsCoordinator)
            throw Blocked($"{cutover.Coordinator} coordinates the copy to {cutover.To}.", "Include that node in -Node.");
        if (!pending.IsWaiting)
            throw Blocked(
                $"The copy to {cutover.To} is not complete.",
                "Wait for it with Switch-AppVersion -CopyOnly, then switch."
            );
        return cutover;
    }

    /// <summary>Plans the rest of a waiting cutover, if it has the same effect as the one that was planned just now.</summary>
    public static CutoverPlan Continue(Cutover waiting, Cutover planned)
    {
        if (!planned.CopiesData)
            throw Blocked($"The waiting cutover to {waiting.To} cannot skip its final copy.", CancelAdvice);
        if (!planned.Members.SequenceEqual(waiting.Members) || !planned.Excluded.SequenceEqual(waiting.Excluded))
            throw Blocked($"The waiting cutover cannot change its members: {string.Join(", ", waiting.Members)}.", CancelAdvice);
        return new CutoverPlan(
            waiting.ContinuedBy(planned),
            IsNeeded: true,
            [$"This continues the copy that started at {waiting.Started:u}."]
        )
        {
            Continues = true,
        };
    }

    private static RefusalException Blocked(string title, string detail) => new(ProblemCode.CutoverBlocked, title, detail);
}
