using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet.Rollouts;

/// <summary>The pure transitions of a rollout record.</summary>
internal static class Revisions
{
    private const int MessageLength = 2000;
    private const int FailureLength = 300;

    /// <summary>Whether a driver has nothing left to do.</summary>
    public static bool IsFinished(this RolloutRecord record) =>
        !record.IsOpen
        && (
            record.IsAborted
            || RolloutPlan.Read(record) is not { } plan
            || !plan.Steps.Skip(record.Step).Any(step => step.Kind is StepKind.Retire or StepKind.Prune)
        );

    /// <summary>Whether it waits for an operator.</summary>
    public static bool IsHeld(this RolloutRecord record) => record.State is RolloutState.Paused or RolloutState.Suspended;

    /// <summary>Starts a step, and raises the stages of its nodes.</summary>
    public static RolloutRecord Enter(this RolloutRecord record, RolloutPlan plan, int index)
    {
        if (index == plan.Steps.Count)
            return record with { Step = index, Message = $"{record.Version} is rolled out.{PlanText.Outcome(plan)}" };
        PlanStep step = plan.Steps[index];
        HashSet<string> raised = [.. step.Nodes.Except(plan.Failures.Keys)];
        return record with
        {
            Step = index,
            State = step.Kind switch
            {
                StepKind.Complete or StepKind.Retire or StepKind.Prune => RolloutState.Completed,
                StepKind.Approval when plan.Approved != index => RolloutState.Paused,
                _ => RolloutState.Running,
            },
            Members =
            [
                .. record.Members.Select(member =>
                    raised.Contains(member.Name) && member.Stage < step.Stage ? member with { Stage = step.Stage } : member
                ),
            ],
            Canary = plan.Steps.Take(index + 1).LastOrDefault(passed => passed.Clients is not null)?.Clients,
            IsSuspected = false,
            Observation = record.Observation + (record.IsSuspected ? 1 : 0),
            Message = step.Kind == StepKind.Complete ? $"{record.Version} is rolled out." : PlanText.Step(record, plan, index),
            Plan = plan.ToJson(),
        };
    }

    public static RolloutRecord Pause(this RolloutRecord record, string reason) => record.Become(RolloutState.Paused, reason);

    /// <summary>Pauses for inconclusive gates. If they suspect the version, it loses its clients on every member.</summary>
    public static RolloutRecord Pause(this RolloutRecord record, string reason, IReadOnlyList<GateResult> results, bool isEarly)
    {
        RolloutPlan plan = RolloutPlan.Require(record) with { PausedEarly = isEarly };
        RolloutRecord held =
            record.State == RolloutState.Suspended
                ? record.Become(RolloutState.Suspended, $"{record.Message} {reason}")
                : record.Pause(reason);
        if (!plan.CanReturnClients || Suspicion.Among(results).Length == 0)
            return held with { Plan = plan.ToJson() };
        return held with
        {
            IsSuspected = true,
            // Daemons that do not know IsSuspected obey this.
            Canary = null,
            Observation = record.Observation + 1,
            Plan = (plan with { Suspected = Suspicion.Acceptable(results) }).ToJson(),
        };
    }

    /// <summary>Notes that the version has its clients again. The pause of a cutover must not count as its latency.</summary>
    public static RolloutRecord Restored(this RolloutRecord record) =>
        record with
        {
            Observation = record.Observation + 1,
            Plan = (RolloutPlan.Require(record) with { Suspected = null }).ToJson(),
        };

    public static RolloutRecord Abort(this RolloutRecord record, string reason) =>
        record.IsAborted ? record : record.Become(RolloutState.RollingBack, reason);

    /// <summary>Counts members against the failure budget.</summary>
    public static RolloutRecord Charge(this RolloutRecord record, IEnumerable<(string Node, string Reason)> failures)
    {
        var plan = RolloutPlan.Require(record);
        var all = new Dictionary<string, string>(plan.Failures);
        foreach ((string node, string reason) in failures)
            all.TryAdd(node, PlanText.Sentence(reason, FailureLength));
        return record with
        {
            Plan = (plan with { Failures = all }).ToJson(),
            Message = $"Continue without {NodeNames.Of(all.Keys)}.",
        };
    }

    public static RolloutRecord Suspend(this RolloutRecord record, string reason) =>
        record.State is RolloutState.Running or RolloutState.Paused
            ? record.Become(RolloutState.Suspended, reason).NextTerm()
            : record;

    /// <summary>Repeats the current step. It does not grant an approval.</summary>
    public static RolloutRecord Resume(this RolloutRecord record) =>
        record.IsFinished()
            ? record
            : (record.IsAborted ? record : record.Enter(RolloutPlan.Require(record), record.Step)).NextTerm();

    /// <summary>Approves the step that the operator saw. The driver still checks for failures before it moves on.</summary>
    public static RolloutRecord Approve(this RolloutRecord record, int step) =>
        record.State == RolloutState.Paused && record.Step == step && RolloutPlan.Require(record) is var plan
            ? record.Accept(plan.Suspected ?? []).Enter(plan with { Approved = step }, step).NextTerm() with
            {
                Message = "Approved.",
            }
            : record;

    public static RolloutRecord Stop(this RolloutRecord record, string reason) =>
        record is { IsOpen: true, IsAborted: false } ? record.Abort(reason).NextTerm() : record;

    private static RolloutRecord NextTerm(this RolloutRecord record) => record with { Term = record.Term + 1 };

    private static RolloutRecord Become(this RolloutRecord record, RolloutState state, string reason) =>
        record with
        {
            State = state,
            Message = PlanText.Sentence(reason, MessageLength),
        };
}
