using System.Management.Automation;
using VersionManager.Contracts.Control;
using VersionManager.Fleet;

namespace VersionManager.Cmdlets;

/// <summary>Gets the version that has an application's clients on each node, and the current or last cutover.</summary>
/// <remarks>
/// If the active release has a follow hook, RollbackReady says whether a rollback would be accepted and quick, and
/// RollbackReadyAt when that was last so. A warning gives the reason if it is lost or at risk. Verification says how far a
/// following or waiting copy has been compared, and Cutover.Verification what the last cutover compared.
/// </remarks>
/// <example>
/// <code>Get-AppTraffic shop</code>
/// <para>Shows the active version on every connected node, whether clients are paused, and why.</para>
/// </example>
/// <example>
/// <code>(Get-AppTraffic shop -Node n1).Cutover</code>
/// <para>Shows the phase, replication lag and measured pause of the current or last cutover.</para>
/// </example>
[Cmdlet(VerbsCommon.Get, "AppTraffic")]
[OutputType(typeof(AppTraffic))]
public sealed class GetAppTrafficCommand : ApplicationQueryCmdlet
{
    private protected override string Activity => "Getting traffic";

    private protected override void ProcessNode(NodeReference node) =>
        List(node, QueryAsync, traffic => traffic.Application, traffic => traffic.RollbackWarning);

    private static async Task<IEnumerable<AppTraffic>> QueryAsync(VmNode node, CancellationToken cancellation)
    {
        TrafficList list = await node.Client.GetTrafficAsync(null, null, 0, cancellation).ConfigureAwait(false);
        return list.Items.Select(traffic => new AppTraffic(node.Name, traffic));
    }
}
