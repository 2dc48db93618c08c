using System.Management.Automation;
using VersionManager.Contracts.Control;

namespace VersionManager.Cmdlets;

/// <summary>Withdraws the grant of a folder, a disk or a socket path. No data is deleted.</summary>
/// <remarks>
/// A running version keeps a shared folder until it stops, and versions that are on a disk stay there. A socket disappears from
/// the host at once. A state folder can be withdrawn only from a stopped version.
/// </remarks>
/// <example>
/// <code>Get-VmNode | Remove-AppFolder shop Shared /srv/uploads</code>
/// <para>Withdraws a shared folder on every node after asking.</para>
/// </example>
[Cmdlet(VerbsCommon.Remove, "AppFolder", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.High)]
public sealed class RemoveAppFolderCommand : FolderGrantCmdlet
{
    /// <summary>Asks for no confirmation.</summary>
    [Parameter]
    public SwitchParameter Force { get; set; }

    private protected override string Activity => "Withdrawing folders";

    private protected override void ProcessNode(NodeReference node)
    {
        (string application, FolderGrant grant) = (Application, Grant);
        if (Confirmed(node.Name, $"Withdraw {Description}", Force))
            Enqueue(node, (target, _, cancellation) => target.Client.RevokeFolderAsync(application, grant, cancellation));
    }
}
