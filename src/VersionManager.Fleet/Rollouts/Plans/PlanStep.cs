using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet.Rollouts;

/// <summary>A step of a rollout.</summary>
/// <param name="Kind">What it does.</param>
/// <param name="Nodes">The names of the members that it concerns.</param>
/// <param name="Gate">When in the rollout its gates run; null if it has none.</param>
/// <param name="Clients">The clients of a <see cref="StepKind.Split"/> step.</param>
internal sealed record PlanStep(StepKind Kind, IReadOnlyList<string> Nodes, GatePhase? Gate = null, CanaryRule? Clients = null)
{
    /// <summary>The stage to which it raises its nodes.</summary>
    internal MemberStage Stage =>
        Kind switch
        {
            StepKind.Start => MemberStage.Standby,
            StepKind.Split => MemberStage.Canary,
            StepKind.Promote or StepKind.Switch => MemberStage.Promoted,
            _ => MemberStage.Waiting,
        };
}

/// <summary>What a step does. The names are stored in records.</summary>
internal enum StepKind
{
    Upload,
    Shadow,
    Migrate,
    Start,
    Split,
    Promote,
    Switch,
    Observe,
    Approval,
    Complete,
    Retire,
    Prune,
}

/// <summary>When gates run. The names are stored in records and passed to gate scripts.</summary>
internal enum GatePhase
{
    BeforeSwitch,
    Canary,
    Wave,
    Bake,
}
