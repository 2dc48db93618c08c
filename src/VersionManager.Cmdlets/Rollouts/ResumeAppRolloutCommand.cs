using System.Management.Automation;
using VersionManager.Fleet;
using VersionManager.Fleet.Rollouts;

namespace VersionManager.Cmdlets;

/// <summary>Continues a rollout that was interrupted, paused or suspended, from any machine.</summary>
/// <remarks>The plan is stored on the nodes. The current step is repeated, and an unfinished rollback or retirement is finished.
/// If the command that drove a suspended rollout still waits, it continues and this one returns. A rollback ends the calling
/// script with an error. A suspected version gets its clients again, and is judged by a new sample.</remarks>
/// <example>
/// <code>Resume-AppRollout shop</code>
/// <para>Finishes the rollout on the connected nodes. The lock of a shell that was killed expires within ten seconds.</para>
/// </example>
[Cmdlet(VerbsLifecycle.Resume, "AppRollout", SupportsShouldProcess = true)]
[OutputType(typeof(AppRollout))]
public sealed class ResumeAppRolloutCommand : ContinueRolloutCmdlet
{
    private protected override void Process(RolloutTarget target) =>
        Continue("Resume", target, (driver, cancellation) => driver.ResumeAsync(cancellation));
}
