using System.Management.Automation;
using VersionManager.Contracts;
using VersionManager.Fleet;
using VersionManager.Fleet.Repairs;

namespace VersionManager.Cmdlets;

/// <summary>Gets the writes that a version acknowledged through the gateway, oldest first.</summary>
/// <remarks>Set-AppGateway -Journal must have been on. Whatever the journal may lack is reported as a warning.</remarks>
/// <example>
/// <code>Get-AppWrite shop 2.0 | Where-Object { ($_.ResponseBody | ConvertFrom-Json).tax -eq 0 }</code>
/// <para>Lists the orders to which 2.0 added no tax.</para>
/// </example>
/// <example>
/// <code>Get-AppWrite shop 2.0 -Gap</code>
/// <para>Lists what the journals may lack.</para>
/// </example>
[Cmdlet(VerbsCommon.Get, "AppWrite", DefaultParameterSetName = Writes)]
[OutputType(typeof(AppWrite), ParameterSetName = [Writes])]
[OutputType(typeof(AppWriteGap), ParameterSetName = [nameof(Gap)])]
public sealed class GetAppWriteCommand : NodeQueryCmdlet
{
    private const string Writes = nameof(Writes);

    /// <summary>The application's name.</summary>
    [Parameter(Mandatory = true, Position = 0, ValueFromPipelineByPropertyName = true)]
    [ArgumentCompleter(typeof(ApplicationCompleter))]
    [ValidateNotNullOrEmpty]
    public string Application { get; set; } = "";

    /// <summary>The version, which need not run any more.</summary>
    [Parameter(Mandatory = true, Position = 1, ValueFromPipelineByPropertyName = true)]
    [ArgumentCompleter(typeof(VersionCompleter))]
    [VersionTransformation]
    public Version Version { get; set; } = new();

    /// <summary>Gets only writes with a higher sequence number. Each node has its own numbers.</summary>
    [Parameter(ParameterSetName = Writes)]
    [ValidateRange(0, long.MaxValue)]
    [NumberTransformation]
    public long After { get; set; }

    /// <summary>Gets at most this many writes from each node.</summary>
    [Parameter(ParameterSetName = Writes)]
    [ValidateRange(1, int.MaxValue)]
    [NumberTransformation]
    public int? First { get; set; }

    /// <summary>Gets the gaps instead of the writes.</summary>
    [Parameter(Mandatory = true, ParameterSetName = nameof(Gap))]
    public SwitchParameter Gap { get; set; }

    private protected override string Activity => "Getting writes";

    private protected override void ProcessNode(NodeReference node)
    {
        Enqueue(node, new WriteListing(new ReleaseKey(Application, Version), After, First, Gap).RunAsync);
    }
}
