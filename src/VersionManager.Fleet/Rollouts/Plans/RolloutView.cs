using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet.Rollouts;

/// <summary>Combines a record and the statuses of its members for output.</summary>
internal static class RolloutView
{
    private const int MessageLength = 1000;

    /// <summary><see cref="Of"/>, with what has happened since completion, which the record does not say.</summary>
    public static AppRollout Current(RolloutRecord record, Func<RolloutMember, RolloutStatus?> statusOf)
    {
        AppRollout rollout = Of(record, statusOf);
        if (rollout.State != RolloutState.Completed)
            return rollout;
        AppRolloutNode[] known = [.. rollout.Nodes.Where(node => node.Reached is not null)];
        AppRolloutNode[] without = [.. known.Where(node => node.Active < record.Version)];
        AppRolloutNode[] unserved = [.. known.Where(node => node.Active == record.Version && node.IsUnserved)];
        if (known.Length > 0 && without.Length == known.Length)
            return rollout with
            {
                State = RolloutState.RolledBack,
                Message = known.Max(node => node.Active) is { } active
                    ? $"{record.Version} was rolled back after its rollout. {active} is active."
                    : $"{record.Version} was stopped after its rollout.",
            };
        if (known.Length > 0 && known.All(node => node.Active > record.Version))
            return rollout with { Message = $"{record.Version} was replaced by {known.Max(node => node.Active)}." };
        return rollout with
        {
            Message =
                rollout.Message
                + (without.Length == 0 ? "" : $" It is not active on {Names(without)}.")
                + (unserved.Length == 0 ? "" : $" It does not serve clients on {Names(unserved)}. {unserved[0].Reason}"),
        };

        static string Names(AppRolloutNode[] nodes) => NodeNames.Of(nodes.Select(node => node.Node));
    }

    public static AppRollout Of(RolloutRecord record, Func<RolloutMember, RolloutStatus?> statusOf)
    {
        RolloutPlan? plan = RolloutPlan.Read(record);
        string[] steps = plan is null
            ? []
            : [.. plan.Steps.Select((_, index) => TerminalText.Escape(PlanText.Step(record, plan, index, int.MaxValue)))];
        string? holder = record
            .Members.Select(member => statusOf(member)?.Lock?.Holder)
            .OfType<string>()
            .GroupBy(name => name)
            .MaxBy(votes => votes.Count())
            ?.Key;
        // Without a driver, nobody writes a node's own verdict into the record.
        string failures = string.Concat(
            from member in record.Members
            where record is { IsOpen: true, IsAborted: false }
            let failure = statusOf(member)?.Failure
            where failure is not null
            select $" It has failed on {member.Name}: {failure}"
        );
        return new AppRollout(
            record.Application,
            record.Version,
            record.State,
            Math.Min(record.Step + 1, steps.Length),
            TerminalText.Escape(
                failures.Length == 0 ? record.Message : PlanText.Sentence(record.Message + failures, MessageLength)
            ),
            TerminalText.Escape(record.Operator),
            record.Updated,
            record.Id,
            holder,
            steps,
            record.Members.Select(Describe).ToArray()
        );

        AppRolloutNode Describe(RolloutMember member)
        {
            RolloutStatus? status = statusOf(member);
            string? reason = status is null
                ? "It has not reported on this rollout."
                : status.Failure ?? plan?.Failures.GetValueOrDefault(member.Name) ?? status.Waiting;
            return new AppRolloutNode(
                TerminalText.Escape(member.Name),
                member.Stage,
                status?.Reached,
                status?.Active,
                TerminalText.Escape(reason)
            );
        }
    }
}
