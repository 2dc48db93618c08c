using System.Management.Automation;
using VersionManager.Contracts.Rollouts;
using VersionManager.Fleet;
using VersionManager.Fleet.Rollouts;

namespace VersionManager.Cmdlets;

/// <summary>Lets a paused rollout continue: one that requires approval, or whose gates were inconclusive.</summary>
/// <remarks>An approval covers one step, and never overrides a failed gate. If the command that drove the rollout still waits, it
/// continues and this one returns. Otherwise this command drives the rollout to its end. Clients that a suspicion returned to
/// the old version move to the new one again.</remarks>
/// <example>
/// <code>Approve-AppRollout shop</code>
/// <para>Accepts the canary, so that the remaining nodes are upgraded.</para>
/// </example>
[Cmdlet(VerbsLifecycle.Approve, "AppRollout", SupportsShouldProcess = true)]
[OutputType(typeof(AppRollout))]
public sealed class ApproveAppRolloutCommand : ContinueRolloutCmdlet
{
    private protected override void Process(RolloutTarget target)
    {
        if (target.Record.State is RolloutState.Running or RolloutState.Suspended)
        {
            throw new NodeException(
                NodeErrorKind.InvalidRolloutState,
                target.Record.Application,
                $"The rollout of {target.Name} is {target.Record.State} and needs no approval now. "
                    + "Resume-AppRollout continues it."
            );
        }
        Continue("Approve", target, (driver, cancellation) => driver.ApproveAsync(cancellation));
    }
}
