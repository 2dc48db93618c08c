using System.Management.Automation;
using VersionManager.Fleet;

namespace VersionManager.Cmdlets;

/// <summary>Gets the usage of versions and their users: other nodes, clients that connect to them, and clients of their
/// gateway.</summary>
/// <example>
/// <code>Get-VmNode | Get-AppUsage sourcerouter 1.0</code>
/// <para>Shows whether an old version may be stopped: its open connections, and when it was last used.</para>
/// </example>
/// <example>
/// <code>Get-VmNode | Get-AppUsage sourcerouter 1.0 | Select-Object -ExpandProperty Users | Sort-Object IPAddress -Unique</code>
/// <para>Lists the users of a version, on any node.</para>
/// </example>
[Cmdlet(VerbsCommon.Get, "AppUsage")]
[OutputType(typeof(AppUsage))]
public sealed class GetAppUsageCommand : VersionQueryCmdlet
{
    private protected override string Activity => "Getting usage";

    private protected override void ProcessNode(NodeReference node) =>
        List(node, QueryAsync, usage => (usage.Application, usage.Version, null));

    private static async Task<IEnumerable<AppUsage>> QueryAsync(VmNode node, CancellationToken cancellation) =>
        (await node.Client.GetUsageAsync(null, cancellation).ConfigureAwait(false)).Select(usage => new AppUsage(
            node.Name,
            usage
        ));
}
