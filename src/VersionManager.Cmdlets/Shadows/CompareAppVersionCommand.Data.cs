using System.Management.Automation;
using VersionManager.Fleet;
using VersionManager.Fleet.Cutovers;

namespace VersionManager.Cmdlets;

[OutputType(typeof(AppVerification), ParameterSetName = [DataSet])]
public sealed partial class CompareAppVersionCommand
{
    private const string DataSet = "Data";

    /// <summary>Compares all data of the active version with its copy: the older version that follows it, or the one that waits
    /// after Switch-AppVersion -CopyOnly. A difference is an error. Ctrl-C or a cutover cancels the comparison.</summary>
    [Parameter(ParameterSetName = DataSet, Mandatory = true)]
    public SwitchParameter Data { get; set; }

    private void CompareData(string application, Version? version, NodeReference[] nodes)
    {
        if (!ShouldProcess(NodeNames.Of(nodes), $"Compare all data of {application} with its copy"))
            return;
        Progress.Begin(Activity, nodes.Length);
        RunWorkflow(work => new DataComparison(application, version, work).RunAsync(nodes));
    }
}
