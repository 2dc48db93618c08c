using System.Management.Automation;

namespace VersionManager.Cmdlets;

/// <summary>A cmdlet that changes nodes, which must always be named.</summary>
public abstract class NodeActionCmdlet : NodeCmdlet
{
    /// <summary>The nodes to act on: names, node objects, or objects with a node's name. A node that is not connected yet is
    /// connected with the settings in ssh_config(5).</summary>
    [Parameter(Mandatory = true, ValueFromPipeline = true, ValueFromPipelineByPropertyName = true)]
    [NodeTransformation]
    [ArgumentCompleter(typeof(NodeCompleter))]
    [SupportsWildcards]
    [ValidateNotNullOrEmpty]
    public virtual NodeReference[] Node { get; set; } = [];

    private protected override IEnumerable<NodeReference> TargetNodes => Node;
}
