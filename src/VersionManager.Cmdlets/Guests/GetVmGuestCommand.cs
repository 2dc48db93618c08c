using System.Management.Automation;
using VersionManager.Fleet;

namespace VersionManager.Cmdlets;

/// <summary>Gets the guests on nodes: the containers or virtual machines in which versions run.</summary>
/// <remarks>VMware PowerCLI also has a Get-VMGuest, and the module that was imported last gets the name. If you use both, call
/// this cmdlet by its alias Get-AppGuest, and PowerCLI's as VMware.VimAutomation.Core\Get-VMGuest.</remarks>
/// <example>
/// <code>Get-VmNode | Get-VmGuest sourcerouter</code>
/// <para>Shows the guests of an application on every node: during an upgrade, one of each version.</para>
/// </example>
[Cmdlet(VerbsCommon.Get, "VmGuest")]
[OutputType(typeof(VmGuest))]
public sealed class GetVmGuestCommand : VersionQueryCmdlet
{
    private protected override string Activity => "Getting guests";

    private protected override void ProcessNode(NodeReference node) =>
        List(node, QueryAsync, guest => (guest.Application, guest.Version, null));

    private static async Task<IEnumerable<VmGuest>> QueryAsync(VmNode node, CancellationToken cancellation) =>
        (await node.Client.GetGuestsAsync(cancellation).ConfigureAwait(false)).Select(guest => new VmGuest(node.Name, guest));
}
