using System.Management.Automation;
using VersionManager.Fleet;
using VersionManager.Fleet.Reports;

namespace VersionManager.Cmdlets;

/// <summary>Writes one self-contained HTML page about a rollout: its outcome, errors, latency, waves, gates and
/// timeline.</summary>
/// <remarks>All data comes from the nodes, so it works from any machine. Export soon after the rollout: the charts' measurements
/// are lost when a daemon restarts, and a day after a version stops.</remarks>
/// <example>
/// <code>Export-VmReport shop ./rollout.html</code>
/// <para>Reports on the latest rollout of an application, whether it is running, completed or rolled back.</para>
/// </example>
[Cmdlet(VerbsData.Export, "VmReport", SupportsShouldProcess = true)]
[OutputType(typeof(FileInfo))]
public sealed class ExportVmReportCommand : NodeQueryCmdlet
{
    private readonly List<NodeReference> _nodes = [];

    /// <summary>The application. The default is the one with the most recent rollout.</summary>
    [Parameter(Position = 0)]
    [ArgumentCompleter(typeof(ApplicationCompleter))]
    [ValidateNotNullOrEmpty]
    public string? Application { get; set; }

    /// <summary>The file to write. Missing folders are created, and an existing file is replaced.</summary>
    [Parameter(Mandatory = true, Position = 1)]
    [Alias("LiteralPath")]
    public string Path { get; set; } = "";

    /// <summary>An earlier rollout: the RolloutId that Get-AppEvent shows. The default is the latest.</summary>
    [Parameter]
    [ValidateRolloutId]
    public string? RolloutId { get; set; }

    /// <summary>Fails if the file exists.</summary>
    [Parameter]
    public SwitchParameter NoClobber { get; set; }

    private protected override string Activity => "Exporting a report";

    private protected override void ProcessNode(NodeReference node) => _nodes.Add(node);

    /// <inheritdoc/>
    protected override void EndProcessing()
    {
        string path = GetUnresolvedProviderPathFromPSPath(Path);
        string action = $"Write a rollout report from {NodeNames.Of(_nodes.Select(node => node.Name).Distinct())}";
        if (_nodes.Count > 0 && ShouldProcess(path, action) && Read() is { } history)
            Save(path, ReportPage.Render(history));
        base.EndProcessing();
    }

    private RolloutHistory? Read()
    {
        var wanted = new NameFilter(Application is null ? null : [Application]);
        try
        {
            return RunWorkflow(work => new HistoryReader(_nodes, work).ReadAsync(Application, wanted.Matches, RolloutId));
        }
        catch (Exception error) when (error is NodeException or ProblemException)
        {
            Report(ErrorRecords.Of(error, Application ?? Path));
            return null;
        }
    }

    private void Save(string path, string page)
    {
        try
        {
            ReportFile.Write(path, page, overwrite: !NoClobber);
            WriteObject(InvokeProvider.Item.Get([path], force: true, literalPath: true), enumerateCollection: true);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            WriteError(ErrorRecords.ReportNotWritten(path, error));
        }
    }
}
