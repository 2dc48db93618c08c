using System.Management.Automation;

namespace VersionManager.Cmdlets;

/// <summary>A cmdlet that queries nodes and changes nothing: those that <see cref="Node"/> names, or all connected
/// ones.</summary>
public abstract class NodeQueryCmdlet : NodeCmdlet
{
    /// <summary>The nodes to query: names, node objects, or objects with a node's name. The default is all connected
    /// nodes.</summary>
    [Parameter(ValueFromPipeline = true, ValueFromPipelineByPropertyName = true)]
    [NodeTransformation]
    [ArgumentCompleter(typeof(NodeCompleter))]
    [SupportsWildcards]
    [ValidateNotNullOrEmpty]
    public virtual NodeReference[]? Node { get; set; }

    private protected override IEnumerable<NodeReference> TargetNodes => Node ?? DefaultNodes();

    /// <summary>Whether the default selection includes listed hosts that could not be connected.</summary>
    private protected virtual bool IncludesUnconnected => Tag is not null;

    private NodeReference[] DefaultNodes()
    {
        NodeReference[] nodes = [.. NodeSelector.All.Where(node => IncludesUnconnected || node.Node is not null)];
        if (nodes.Length == 0)
        {
            ThrowTerminatingError(ErrorRecords.NoNodeConnected("Connect with Connect-VmNode, or name nodes with -Node."));
        }
        return nodes;
    }
}
