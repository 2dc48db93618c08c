using System.Management.Automation;
using VersionManager.Contracts;
using VersionManager.Contracts.Writes;
using VersionManager.Fleet;
using VersionManager.Fleet.Repairs;

namespace VersionManager.Cmdlets;

/// <summary>Passes the journalled writes of a bad version to the repair hook of the active one.</summary>
/// <remarks>
/// Each node repairs its writes in order and stores its progress, so the same command resumes after Ctrl-C or a failure. The bad
/// version must no longer get writes.
/// </remarks>
/// <example>
/// <code>Get-VmNode | Repair-AppWrite shop 2.0</code>
/// <para>Repairs all writes that 2.0 acknowledged.</para>
/// </example>
/// <example>
/// <code>Get-AppWrite shop 2.0 | Where-Object Target -like '/orders*' | Repair-AppWrite -Command bin/recalculate</code>
/// <para>Repairs selected writes with a program of the active release.</para>
/// </example>
[Cmdlet(VerbsDiagnostic.Repair, "AppWrite", SupportsShouldProcess = true)]
[OutputType(typeof(AppRepair))]
public sealed class RepairAppWriteCommand : VersionActionCmdlet
{
    // Null selects all writes.
    private readonly Dictionary<(string Node, ReleaseKey Key), HashSet<string>?> _selections = [];

    /// <summary>The writes to repair, usually piped from Get-AppWrite. The default is all writes.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [ValidateNotNullOrEmpty]
    [TextTransformation]
    public string[]? WriteId { get; set; }

    /// <summary>The running version whose guest runs the hook; by default the active one.</summary>
    [Parameter]
    [ArgumentCompleter(typeof(VersionCompleter))]
    [VersionTransformation]
    public Version? HookVersion { get; set; }

    /// <summary>A program and its arguments, to run instead of the release's repair hook.</summary>
    [Parameter]
    [ValidateNotNullOrEmpty]
    [TextTransformation]
    public string[]? Command { get; set; }

    /// <summary>Repairs the writes that the journal has, although it has gaps.</summary>
    [Parameter]
    public SwitchParameter AcceptGap { get; set; }

    /// <summary>How long the hook may take for one write, in seconds, 1 to 3600. The default is 60.</summary>
    [Parameter]
    [Alias("TimeoutSeconds")]
    [ValidateRange(1, 3600)]
    [NumberTransformation]
    public int TimeoutSec { get; set; } = 60;

    private protected override string Activity => "Repairing writes";

    private protected override string DetachAdvice =>
        "Each node finishes its current write and stops. Run Repair-AppWrite again to resume.";

    private protected override void ProcessNode(NodeReference node)
    {
        WarnOfCommandLine(nameof(Command), Command);
        (string Node, ReleaseKey Key) target = (node.Name, new ReleaseKey(Application, Version));
        if (_selections.TryAdd(target, []))
            Enqueue(node, (connected, output, token) => RepairAsync(connected, target.Key, _selections[target], output, token));
        if (WriteId is null)
            _selections[target] = null;
        else
            _selections[target]?.UnionWith(WriteId);
    }

    private async Task RepairAsync(
        VmNode node,
        ReleaseKey key,
        HashSet<string>? ids,
        PipelineOutput output,
        CancellationToken cancellation
    )
    {
        var request = new RepairRequest(ids?.ToArray(), HookVersion, Command, TimeoutSec, AcceptGap);
        RepairResult result = await node.Client.PlanRepairAsync(key, request, cancellation).ConfigureAwait(false);
        string action =
            $"Pass {result.Remaining} writes of {key} to "
            + $"{(Command is null ? "the repair hook of" : $"'{string.Join(' ', Command)}' in")} {result.HookVersion}";
        if (!await output.InvokeAsync(_ => Confirmed(node.Name, action)).WaitAsync(cancellation).ConfigureAwait(false))
            return;
        await new WriteRepair(key, request, output).RunAsync(node, result, cancellation).ConfigureAwait(false);
    }
}
