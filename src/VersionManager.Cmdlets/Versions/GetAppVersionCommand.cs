using System.Management.Automation;
using VersionManager.Fleet;

namespace VersionManager.Cmdlets;

/// <summary>Gets the versions of applications that nodes have, run, or have marked obsolete.</summary>
/// <example>
/// <code>Get-VmNode | Get-AppVersion sourcerouter</code>
/// <para>Shows the state of each version on each node.</para>
/// </example>
[Cmdlet(VerbsCommon.Get, "AppVersion")]
[OutputType(typeof(AppVersion))]
public sealed class GetAppVersionCommand : VersionQueryCmdlet
{
    private protected override string Activity => "Getting versions";

    private protected override void ProcessNode(NodeReference node) =>
        List(node, QueryAsync, known => (known.Application, known.Version, known.Warning));

    private static async Task<IEnumerable<AppVersion>> QueryAsync(VmNode node, CancellationToken cancellation) =>
        (await node.Client.GetVersionsAsync(cancellation).ConfigureAwait(false)).Select(known => new AppVersion(
            node.Name,
            known
        ));
}
