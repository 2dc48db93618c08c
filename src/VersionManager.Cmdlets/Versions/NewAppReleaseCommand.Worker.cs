using System.Management.Automation;

namespace VersionManager.Cmdlets;

public sealed partial class NewAppReleaseCommand
{
    /// <summary>A command line that runs only while this version is active, such as a queue worker. It runs beside -Start, or
    /// alone without it. It gets SIGTERM when the version is replaced, and starts again after a rollback.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [TextTransformation]
    public string[]? Worker { get; set; }
}
