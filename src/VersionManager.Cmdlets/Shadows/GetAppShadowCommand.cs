using System.Management.Automation;
using VersionManager.Fleet;

namespace VersionManager.Cmdlets;

/// <summary>Gets the shadow versions of nodes.</summary>
/// <example>
/// <code>Get-AppShadow shop | Format-List</code>
/// <para>Shows each node's shadow of an application, with its limits and the reason of a failure.</para>
/// </example>
[Cmdlet(VerbsCommon.Get, "AppShadow")]
[OutputType(typeof(AppShadow))]
public sealed class GetAppShadowCommand : ApplicationQueryCmdlet
{
    private protected override string Activity => "Getting shadows";

    private protected override void ProcessNode(NodeReference node) => List(node, QueryAsync, shadow => shadow.Application);

    private static async Task<IEnumerable<AppShadow>> QueryAsync(VmNode node, CancellationToken cancellation) =>
        (await node.Client.GetShadowsAsync(cancellation).ConfigureAwait(false)).Select(info => new AppShadow(node.Name, info));
}
