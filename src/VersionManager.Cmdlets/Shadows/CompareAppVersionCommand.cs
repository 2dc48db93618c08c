using System.Management.Automation;
using VersionManager.Fleet;

namespace VersionManager.Cmdlets;

/// <summary>Compares the active version with the responses of its shadow, or with the data of its copy.</summary>
/// <remarks>Start the shadow with Publish-AppVersion -Shadow. The gateways mirror HTTP requests to it, and clients get only the
/// active version's responses. The verdict is Same, Different or Inconclusive; none of them is an error. Nodes without a shadow
/// are left out. With -Data, the release's follow hook compares the stored data instead, and no shadow is needed.</remarks>
/// <example>
/// <code>Compare-AppVersion shop -MinimumSample 100 -DurationSec 0</code>
/// <para>Compares the next hundred or more requests on all connected nodes, and shows the fields that differ.</para>
/// </example>
/// <example>
/// <code>Compare-AppVersion shop -PerHop -EntryNode n1 -Port tcp/8080 -Path '/cart?id=probe-17' -Marker probe-17</code>
/// <para>Sends one request through the active version and the shadow, and names the first node whose output differs.</para>
/// </example>
/// <example>
/// <code>Compare-AppVersion shop -Data</code>
/// <para>Compares all data with the version that a rollback would return to, and updates RollbackReady.</para>
/// </example>
[Cmdlet(VerbsData.Compare, "AppVersion", DefaultParameterSetName = MirrorSet, SupportsShouldProcess = true)]
[OutputType(typeof(AppComparison), ParameterSetName = [MirrorSet])]
public sealed partial class CompareAppVersionCommand : NodeQueryCmdlet
{
    private readonly List<(Subject Subject, NodeReference Node)> _asked = [];

    /// <summary>The application's name.</summary>
    [Parameter(Mandatory = true, Position = 0, ValueFromPipelineByPropertyName = true)]
    [ArgumentCompleter(typeof(ApplicationCompleter))]
    [ValidateNotNullOrEmpty]
    public string Application { get; set; } = "";

    /// <summary>The version to compare with the active one. The default is that of the shadow or the copy.</summary>
    [Parameter(Position = 1, ValueFromPipelineByPropertyName = true)]
    [ArgumentCompleter(typeof(VersionCompleter))]
    [VersionTransformation]
    public Version? Version { get; set; }

    private protected override string Activity => "Comparing versions";

    private protected override void ProcessNode(NodeReference node) => _asked.Add((new Subject(Application, Version), node));

    /// <inheritdoc/>
    protected override void EndProcessing()
    {
        foreach (IGrouping<Subject, NodeReference> group in _asked.GroupBy(asked => asked.Subject, asked => asked.Node))
        {
            NodeReference[] nodes = [.. group.DistinctBy(node => node.Name, StringComparer.OrdinalIgnoreCase)];
            if (ParameterSetName == MirrorSet)
                CompareMirrored(group.Key.Application, group.Key.Version, nodes);
            else if (ParameterSetName == DataSet)
                CompareData(group.Key.Application, group.Key.Version, nodes);
            else
                ComparePerHop(group.Key.Application, group.Key.Version, nodes);
        }
        base.EndProcessing();
    }

    private sealed record Subject(string Application, Version? Version);
}
