using System.Management.Automation;

namespace VersionManager.Cmdlets;

// The parameters that keep and prune older versions.
public sealed partial class InvokeAppUpgradeCommand
{
    /// <summary>Stops all older versions after the rollout, and keeps this many of them for Undo-AppUpgrade, 0 to 100. The others
    /// lose their releases and logs, but not their state folders. By default, older versions keep running.</summary>
    [Parameter]
    [ValidateRange(0, 100)]
    [NumberTransformation]
    public int? Keep { get; set; }

    /// <summary>Also deletes the state folders of older versions that -Keep does not keep, including retired and rolled-back
    /// ones. Folders that you granted or imported stay.</summary>
    [Parameter]
    public SwitchParameter RemoveState { get; set; }
}
