using System.Management.Automation;
using VersionManager.Contracts.Findings;
using VersionManager.Fleet;
using VersionManager.Fleet.Rollouts;

namespace VersionManager.Cmdlets;

/// <summary>A cmdlet that lets a rollout continue, and drives it if no other shell does.</summary>
public abstract class ContinueRolloutCmdlet : ExistingRolloutCmdlet
{
    /// <summary>The gate scripts that the rollout was started with. Nodes do not store them, so they are required unless the
    /// command that has them is still running.</summary>
    [Parameter]
    [ValidateNotNullOrEmpty]
    public ScriptBlock[]? Gate { get; set; }

    /// <summary>How long to wait if the rollout is paused or suspended again, as for Invoke-AppUpgrade.</summary>
    [Parameter]
    [ValidateRange(0, InvokeAppUpgradeCommand.Week)]
    [NumberTransformation]
    public int? ApprovalTimeoutSec { get; set; }

    /// <summary>Asks for no confirmation.</summary>
    [Parameter]
    public SwitchParameter Force { get; set; }

    /// <summary>Goes on despite findings that can lose data, change access or give wrong results. Takes the ids that a refusal
    /// has named, or whole kinds: Loss, Access and WrongResult.</summary>
    [Parameter]
    [ValidateConsent]
    public string[]? Accept { get; set; }

    private protected override Consent Consent => Consent.Of(Accept);

    private protected override string Activity => "Continuing a rollout";

    private protected override bool IsUrgent => false;

    private protected void Continue(
        string verb,
        RolloutTarget target,
        Func<RolloutDriver, CancellationToken, Task<AppRollout>> operation
    )
    {
        if (!target.Record.IsFinished())
            target.RequireAllMembers();
        if (ConfirmPlan($"{verb} the rollout of {target.Name} on {target.MemberNames}", PlanText.Lines(target.Record), Force))
            WriteSuccess(Drive(target, new DriverSettings(TakesLock, ApprovalTimeoutSec), operation, Gate));
    }
}
