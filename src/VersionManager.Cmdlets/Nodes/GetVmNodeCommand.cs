using System.Management.Automation;
using VersionManager.Fleet;
using VersionManager.Fleet.Inventories;

namespace VersionManager.Cmdlets;

/// <summary>Gets the connected nodes, with the status that their daemons report.</summary>
/// <example>
/// <code>Get-VmNode</code>
/// <para>Lists all connected nodes.</para>
/// </example>
/// <example>
/// <code>Get-VmNode web* | Get-VmGuest</code>
/// <para>Shows the guests of the nodes whose names begin with web.</para>
/// </example>
[Cmdlet(VerbsCommon.Get, "VmNode")]
[OutputType(typeof(VmNode))]
public sealed class GetVmNodeCommand : VmCmdlet
{
    private readonly List<VmNode> _nodes = [];

    /// <summary>Node names. Wildcards are allowed. The default is all connected nodes.</summary>
    [Parameter(Position = 0, ValueFromPipeline = true, ValueFromPipelineByPropertyName = true)]
    [Alias("Node")]
    [ArgumentCompleter(typeof(NodeCompleter))]
    [SupportsWildcards]
    [ValidateNotNullOrEmpty]
    public string[]? Name { get; set; }

    /// <summary>Selects only nodes that have at least one of these tags. Wildcards are allowed.</summary>
    [Parameter]
    [ArgumentCompleter(typeof(TagCompleter))]
    [SupportsWildcards]
    [ValidateNotNullOrEmpty]
    [TextTransformation]
    public string[]? Tag { get; set; }

    /// <inheritdoc/>
    protected override void ProcessRecord()
    {
        // The rest of the pipeline would silently do nothing.
        if (Name is null && NodeRegistry.Shared.Nodes.Count == 0 && MyInvocation.PipelinePosition < MyInvocation.PipelineLength)
            WriteWarning("No node is connected. Connect with Connect-VmNode.");
        foreach (string pattern in Name?.Select(name => HostList.Trim(name) ?? name) ?? ["*"])
        {
            NameFilter filter = new([NodeSelector.IsPattern(pattern) ? pattern : WildcardPattern.Escape(pattern)]);
            List<VmNode> found = [.. NodeRegistry.Shared.Nodes.Where(n => filter.Matches(n.Name))];
            if (found.Count == 0 && !NodeSelector.IsPattern(pattern))
            {
                WriteError(
                    new ErrorRecord(
                        new ItemNotFoundException($"No node '{pattern}' is connected. Connect to it with Connect-VmNode."),
                        "NodeNotConnected",
                        ErrorCategory.ObjectNotFound,
                        pattern
                    )
                );
            }
            _nodes.AddRange(found.Where(n => NodeSelector.HasTag(n.Name, Tag) && !_nodes.Contains(n)));
        }
    }

    /// <inheritdoc/>
    protected override void EndProcessing()
    {
        new NodeSelector(ThrowTerminatingError).CheckTags(Tag);
        Run(output =>
            FleetRunner.RunAsync(
                _nodes.Where(n => n.IsConnected),
                32,
                (node, cancellation) => NodeRefresh.TryAsync(node, output, cancellation),
                // An error would end a pipeline under -ErrorAction Stop before its cmdlets have done anything on the other nodes.
                (_, error) => output.WriteWarning(error.Message),
                Cancellation
            )
        );
        WriteObject(_nodes, true);
        base.EndProcessing();
    }
}
