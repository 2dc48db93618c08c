using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet.Rollouts;

/// <summary>One revision of a rollout, and the means to act on it.
/// A step returns the next revision, and never writes it.</summary>
internal sealed class StepContext
{
    public StepContext(RolloutRecord record, RolloutSession session, IRolloutActions actions, RolloutReporter reporter)
    {
        (Record, Session, Actions, Reporter) = (record, session, actions, reporter);
        Plan = RolloutPlan.Require(record);
        Budget = new FailureBudget(record, Plan, session.Links);
        Targets = [.. session.Links.IntersectBy(Step.Nodes, link => link.Name)];
    }

    public RolloutRecord Record { get; }
    public RolloutPlan Plan { get; }
    public RolloutSession Session { get; }
    public IRolloutActions Actions { get; }
    public RolloutReporter Reporter { get; }
    public FailureBudget Budget { get; }

    /// <summary>The members that the step names.</summary>
    public IReadOnlyList<MemberLink> Targets { get; }

    public PlanStep Step => Plan.Steps[Record.Step];
    public TimeProvider Clock => Session.Fleet.Clock;

    public bool IsHealthy(MemberLink link) => Budget.FailureOf(link) is null;

    public RolloutRecord Advance() => Record.Enter(Plan, Record.Step + 1);
}
