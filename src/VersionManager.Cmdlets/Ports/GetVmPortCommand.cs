using System.Management.Automation;
using VersionManager.Fleet;

namespace VersionManager.Cmdlets;

/// <summary>Gets the managed ports of nodes.</summary>
/// <example>
/// <code>Get-VmNode | Get-VmPort</code>
/// <para>Shows which application owns each managed port.</para>
/// </example>
[Cmdlet(VerbsCommon.Get, "VmPort")]
[OutputType(typeof(VmPort))]
public sealed class GetVmPortCommand : ApplicationQueryCmdlet
{
    private protected override string Activity => "Getting managed ports";

    private protected override void ProcessNode(NodeReference node) => List(node, QueryAsync, port => port.Application);

    private static async Task<IEnumerable<VmPort>> QueryAsync(VmNode node, CancellationToken cancellation) =>
        (await node.Client.GetPortsAsync(cancellation).ConfigureAwait(false)).Select(port => VmPort.Of(node.Name, port));
}
