using System.Management.Automation;
using VersionManager.Contracts.Control;
using VersionManager.Fleet;

namespace VersionManager.Cmdlets;

/// <summary>Gets the gateways of applications on nodes, with their certificates and trusted proxies.</summary>
/// <example>
/// <code>Get-VmNode | Get-AppGateway | Where-Object Reason</code>
/// <para>Lists the gateways that do not run or whose certificate files are unusable.</para>
/// </example>
[Cmdlet(VerbsCommon.Get, "AppGateway")]
[OutputType(typeof(AppGateway))]
public sealed class GetAppGatewayCommand : ApplicationQueryCmdlet
{
    private protected override string Activity => "Getting gateways";

    private protected override void ProcessNode(NodeReference node) => List(node, QueryAsync, gateway => gateway.Application);

    private static async Task<IEnumerable<AppGateway>> QueryAsync(VmNode node, CancellationToken cancellation)
    {
        IReadOnlyList<GatewaySettingsInfo> settings = await node
            .Client.GetGatewaySettingsAsync(cancellation)
            .ConfigureAwait(false);
        return AppGateway.Of(node.Name, await node.Client.GetGatewaysAsync(cancellation).ConfigureAwait(false), settings);
    }
}
