using System.Management.Automation;
using VersionManager.Fleet;
using VersionManager.Fleet.Upgrades;

namespace VersionManager.Cmdlets;

/// <summary>Gets nodes' upgrades and their steps.</summary>
/// <example>
/// <code>Get-VmNode | Get-AppUpgrade sourcerouter 2.0 | Select-Object -ExpandProperty Steps</code>
/// <para>Shows each node's steps and how long they took.</para>
/// </example>
[Cmdlet(VerbsCommon.Get, "AppUpgrade")]
[OutputType(typeof(AppUpgrade))]
public sealed class GetAppUpgradeCommand : VersionQueryCmdlet
{
    private protected override string Activity => "Getting upgrades";

    private protected override void ProcessNode(NodeReference node) =>
        List(
            node,
            (target, cancellation) => UpgradeFollower.ListAsync(target, null, null, cancellation),
            upgrade => (upgrade.Application, upgrade.Version, null)
        );
}
