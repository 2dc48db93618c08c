using System.Management.Automation;

namespace VersionManager.Cmdlets;

public sealed partial class NewAppReleaseCommand
{
    private const string OfWorker = "Worker";

    /// <summary>A command line that runs only while this version is active, such as a queue worker. It runs beside -Start, or
    /// alone without it. It gets SIGTERM when the version is replaced, and starts again after a rollback.</summary>
    [Parameter(Mandatory = true, ValueFromPipelineByPropertyName = true, ParameterSetName = OfWorker)]
    [Parameter(ValueFromPipelineByPropertyName = true, ParameterSetName = OfFiles)]
    [Parameter(ValueFromPipelineByPropertyName = true, ParameterSetName = OfImage)]
    [Parameter(ValueFromPipelineByPropertyName = true, ParameterSetName = OfRecipe)]
    [TextTransformation]
    public string[]? Worker { get; set; }
}
