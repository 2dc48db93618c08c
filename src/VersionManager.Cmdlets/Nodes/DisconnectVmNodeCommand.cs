using System.Management.Automation;
using VersionManager.Fleet;

namespace VersionManager.Cmdlets;

/// <summary>Closes the SSH connections to nodes. Operations on the nodes continue.</summary>
/// <example>
/// <code>Get-VmNode | Disconnect-VmNode</code>
/// <para>Closes every connection.</para>
/// </example>
[Cmdlet(VerbsCommunications.Disconnect, "VmNode", SupportsShouldProcess = true)]
public sealed class DisconnectVmNodeCommand : VmCmdlet
{
    /// <summary>Nodes, or their names. Wildcards also match listed hosts that could not be connected.</summary>
    [Parameter(Mandatory = true, Position = 0, ValueFromPipeline = true, ValueFromPipelineByPropertyName = true)]
    [NodeTransformation]
    [ArgumentCompleter(typeof(NodeCompleter))]
    [SupportsWildcards]
    [ValidateNotNullOrEmpty]
    public NodeReference[] Node { get; set; } = [];

    /// <inheritdoc/>
    protected override void ProcessRecord()
    {
        foreach (NodeReference node in new NodeSelector(error => WriteVerbose(error.Exception.Message)).Expand(Node))
        {
            if (!NodeRegistry.Shared.Contains(node.Name))
                Report(
                    new ErrorRecord(
                        new ItemNotFoundException($"No node '{node.Name}' is connected."),
                        "NodeNotConnected",
                        ErrorCategory.ObjectNotFound,
                        node.Name
                    )
                );
            else if (ShouldProcess(node.Name, "Disconnect"))
                NodeRegistry.Shared.Disconnect(node.Name);
        }
    }
}
