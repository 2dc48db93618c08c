using System.Management.Automation;
using VersionManager.Contracts.Control;
using VersionManager.Fleet;
using VersionManager.Fleet.Handovers;

namespace VersionManager.Cmdlets;

/// <summary>Restarts a version with the current settings and host folders, while its new clients wait.</summary>
/// <remarks>
/// Nodes are restarted one at a time. Each must become healthy and stay so for -ObserveSec before the next one starts. A node
/// that fails gets back the settings that last worked and is started again, and the remaining nodes are left unchanged.
/// Requests in flight finish first. Idle connections are closed.
/// </remarks>
/// <example>
/// <code>Get-VmNode | Restart-AppVersion shop</code>
/// <para>Restarts the active version on every node.</para>
/// </example>
/// <example>
/// <code>Restart-AppVersion shop 2.0 -Node n1, n2 -ObserveSec 60</code>
/// <para>Watches 2.0 on n1 for a minute before it restarts n2.</para>
/// </example>
[Cmdlet(VerbsLifecycle.Restart, "AppVersion", SupportsShouldProcess = true)]
[OutputType(typeof(AppHandover))]
public sealed class RestartAppVersionCommand : HandoverCmdlet
{
    /// <summary>The application's name.</summary>
    [Parameter(Mandatory = true, Position = 0, ValueFromPipelineByPropertyName = true)]
    [ArgumentCompleter(typeof(ApplicationCompleter))]
    [ValidateNotNullOrEmpty]
    public string Application { get; set; } = "";

    /// <summary>The version. The default is the active one.</summary>
    [Parameter(Position = 1, ValueFromPipelineByPropertyName = true)]
    [ArgumentCompleter(typeof(VersionCompleter))]
    [VersionTransformation]
    public Version? Version { get; set; }

    /// <summary>How long each node must stay healthy after its restart, in seconds, 0 to 3600. The default is 5.</summary>
    [Parameter]
    [ValidateRange(0, 3600)]
    [NumberTransformation]
    public int ObserveSec { get; set; } = 5;

    private protected override string Activity => "Restarting a version";

    private protected override void ProcessNode(NodeReference node)
    {
        string application = Application;
        var request = new HandoverRequest(HandoverKind.Restart, Version, TimeoutSeconds: TimeoutSec, ObserveSeconds: ObserveSec)
        {
            Accept = Accept,
        };
        Add(node, (target, cancellation) => PlannedHandover.OfAsync(target, application, request, cancellation));
    }
}
