using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet.Rollouts;

/// <summary>Returns all clients to the old version before the new one is withdrawn. Several shells may run it at once.</summary>
internal sealed class RollbackStep(RolloutSession session, IRolloutActions actions)
{
    /// <summary>Whether the rollback may end although an unreachable member may still have its data in the new version.</summary>
    public bool SkipsUnreachable { get; init; }

    public async Task<RolloutRecord> RunAsync(RolloutRecord record, CancellationToken cancellation)
    {
        // Without cutover, a member has moved its clients by the time it confirms the record.
        RolloutPlan? plan = RolloutPlan.Read(record);
        if (plan is { Baselines.Count: > 0 })
            RequireSuccess(record, await SwitchBackAsync(record, plan, cancellation).ConfigureAwait(false));
        await session.SettleAsync(cancellation).ConfigureAwait(false);
        // A node keeps its last version running even after a withdrawal.
        IEnumerable<MemberLink> newcomers = session.Links.Where(link =>
            link.IsInSync && link.Status?.Active == record.Version && plan?.Newcomers.Contains(link.Name) == true
        );
        RequireSuccess(
            record,
            await Task.WhenAll(
                    newcomers.Select(link => session.TryAsync(() => actions.StopAsync(link.Name, cancellation), cancellation))
                )
                .ConfigureAwait(false)
        );
        bool leavesWrites =
            plan is { HasSeparateData: true, IsFirstDeployment: false }
            && record.Members.Any(member => member.Stage >= MemberStage.Canary);
        string note = $" What clients wrote to {record.Version} is not copied back. Get-AppFolder locates its state folders.";
        return record with { State = RolloutState.RolledBack, Message = leavesWrites ? record.Message + note : record.Message };
    }

    private void RequireSuccess(RolloutRecord record, string?[] failures)
    {
        if (failures.OfType<string>().FirstOrDefault() is { } failure && session.Record.IsOpen)
        {
            throw session.Fleet.Interrupted(
                $"The rollback of {record.Application} {record.Version} is unfinished, and that version keeps its data. "
                    + $"{failure} "
                    + $"Fix the cause and run Stop-AppRollout {record.Application}. The reason for the rollback: {record.Message}"
            );
        }
    }

    /// <summary>Returns why each cutover to the old version failed, or null.</summary>
    public Task<string?[]> SwitchBackAsync(RolloutRecord record, RolloutPlan plan, CancellationToken cancellation)
    {
        IEnumerable<MemberLink[]> groups = session
            .Links.Where(link => plan.Baselines.ContainsKey(link.Name))
            .Chunk(plan.SwitchesTogether ? int.MaxValue : 1);
        return Task.WhenAll(groups.Select(SwitchGroupAsync));

        async Task<string?> SwitchGroupAsync(MemberLink[] group)
        {
            await session
                .Changed.UntilAsync(() => group.Any(link => link.IsInSync) || group.All(link => link.IsUnreachable), cancellation)
                .ConfigureAwait(false);
            string[] names = [.. group.Select(link => link.Name)];
            if (group.Any(link => link.IsInSync))
                return await session
                    .TryAsync(() => actions.SwitchAsync(names, plan.Baselines[names[0]], cancellation), cancellation)
                    .ConfigureAwait(false);
            bool mayHaveSwitched = record.Members.Any(member =>
                names.Contains(member.Name) && member.Stage == MemberStage.Promoted
            );
            return mayHaveSwitched && !SkipsUnreachable ? $"{NodeNames.Of(names)} is unreachable, and may have switched." : null;
        }
    }
}
