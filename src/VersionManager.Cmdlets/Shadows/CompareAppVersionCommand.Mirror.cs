using System.Management.Automation;
using VersionManager.Fleet;
using VersionManager.Fleet.Comparisons;
using VersionManager.Fleet.Reports;

namespace VersionManager.Cmdlets;

public sealed partial class CompareAppVersionCommand
{
    private const string MirrorSet = "Mirror";
    private const int Week = 604_800;

    private static readonly ComparisonOptions MirrorDefaults = new();

    /// <summary>The requests to compare, over all nodes. The default of 1,000 finds a fault in 1 % of them.</summary>
    [Parameter(ParameterSetName = MirrorSet)]
    [ValidateRange(1, int.MaxValue)]
    [NumberTransformation]
    public int MinimumSample { get; set; } = MirrorDefaults.MinimumSample;

    /// <summary>The minimum time to compare for, in seconds. The default is 10.</summary>
    [Parameter(ParameterSetName = MirrorSet)]
    [ValidateRange(0d, (double)Week)]
    [NumberTransformation]
    public double DurationSec { get; set; } = MirrorDefaults.Seconds;

    /// <summary>How much longer to wait for the sample, in seconds. The default is 300.</summary>
    [Parameter(ParameterSetName = MirrorSet)]
    [ValidateRange(0, Week)]
    [NumberTransformation]
    public int SampleTimeoutSec { get; set; } = MirrorDefaults.TimeoutSeconds;

    /// <summary>The percentage of the requests that may differ. The default is 0.</summary>
    [Parameter(ParameterSetName = MirrorSet)]
    [ValidateRange(0d, 100d)]
    [NumberTransformation]
    public double Tolerance { get; set; }

    /// <summary>Rules for fields whose differences do not count, such as '$.version' or 'header:ETag'.</summary>
    [Parameter(ParameterSetName = MirrorSet)]
    [ValidateIgnoreRules]
    [TextTransformation]
    public string[]? Ignore { get; set; }

    /// <summary>Also writes the result to this file, as a self-contained HTML page. An existing file is replaced.</summary>
    [Parameter(ParameterSetName = MirrorSet)]
    [ValidateNotNullOrEmpty]
    public string? ReportPath { get; set; }

    private void CompareMirrored(string application, Version? version, NodeReference[] nodes)
    {
        string? path = ReportPath is null ? null : GetUnresolvedProviderPathFromPSPath(ReportPath);
        string action = $"Start a new comparison of the shadow of {application}{(path is null ? "" : $", and write {path}")}";
        if (!ShouldProcess(NodeNames.Of(nodes), action))
            return;
        var options = new ComparisonOptions(MinimumSample, DurationSec, SampleTimeoutSec, Tolerance, Ignore);

        Progress.Begin(Activity, 1);
        if (RunWorkflow(work => new ShadowComparison(application, version, work).RunAsync(nodes, options)) is not { } result)
            return;
        if (path is not null)
            SaveReport(path, result);
        WriteObject(result);
    }

    private void SaveReport(string path, AppComparison result)
    {
        try
        {
            ReportFile.Write(path, ReportPage.Render(result, DateTimeOffset.UtcNow), overwrite: true);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            Report(ErrorRecords.ReportNotWritten(path, error));
        }
    }
}
