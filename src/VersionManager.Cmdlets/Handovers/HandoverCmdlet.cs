using System.Management.Automation;
using VersionManager.Contracts;
using VersionManager.Contracts.Findings;
using VersionManager.Fleet;
using VersionManager.Fleet.Handovers;

namespace VersionManager.Cmdlets;

/// <summary>A cmdlet that checks all nodes first, and then replaces a process on one node after the other.</summary>
public abstract class HandoverCmdlet : NodeActionCmdlet
{
    private readonly List<(NodeReference Node, Func<VmNode, CancellationToken, Task<PlannedHandover>> Plan)> _asked = [];
    private volatile bool _hasStarted;

    /// <summary>How long the next process may take to accept clients, in seconds, 1 to 3600. The default is the release's startup
    /// timeout, or else 60.</summary>
    [Parameter]
    [ValidateRange(1, 3600)]
    [NumberTransformation]
    public int? TimeoutSec { get; set; }

    /// <summary>Asks for no confirmation.</summary>
    [Parameter]
    public SwitchParameter Force { get; set; }

    /// <summary>Goes on despite findings that can lose data, change access or give wrong results. Takes the ids that a refusal
    /// has named, or whole kinds: Loss, Access and WrongResult.</summary>
    [Parameter]
    [ValidateConsent]
    public string[]? Accept { get; set; }

    private protected override Consent Consent => Consent.Of(Accept);

    private protected override string? DetachAdvice =>
        _hasStarted
            ? "The current node finishes or reverts by itself, and no other is changed. Get-AppEvent shows the result."
            : null;

    /// <summary>Whether more than one node was named.</summary>
    private protected bool HasManyNodes => _asked.Count > 1;

    /// <inheritdoc/>
    protected override void EndProcessing()
    {
        PlannedHandover[] planned = RunWorkflow(PlanAsync) ?? [];
        if (planned.Where(IsConfirmed).ToArray() is [_, ..] confirmed)
        {
            Progress.Begin(Activity, confirmed.Length);
            _hasStarted = true;
            RunWorkflow(work => new HandoverDriver(work).RunAsync(confirmed));
        }
        base.EndProcessing();
    }

    /// <summary>Adds a node, with the way to get its plan.</summary>
    private protected void Add(NodeReference node, Func<VmNode, CancellationToken, Task<PlannedHandover>> plan) =>
        _asked.Add((node, plan));

    // There are no plans unless every node has one.
    private async Task<PlannedHandover[]> PlanAsync(FleetWork work)
    {
        var plans = new PlannedHandover?[_asked.Count];
        await work.ForEachAsync(
                Enumerable.Range(0, plans.Length),
                async index =>
                {
                    VmNode node = await _asked[index].Node.ConnectAsync(work.Cancellation).ConfigureAwait(false);
                    plans[index] = await _asked[index].Plan(node, work.Cancellation).ConfigureAwait(false);
                },
                (index, error) => work.Fail(error, _asked[index].Node.Name)
            )
            .ConfigureAwait(false);
        if (!plans.Contains(null) && await HandoverGroup.TryPlanAsync(plans!, work).ConfigureAwait(false) is { } ordered)
            return await HandoverGroup.KeepsFilesAsync(ordered, work).ConfigureAwait(false) ? ordered : [];
        if (HasManyNodes && plans.Any(plan => plan is not null))
            work.Output.WriteWarning("Nothing was changed on any node.");
        return [];
    }

    private bool IsConfirmed(PlannedHandover handover)
    {
        foreach (string warning in handover.Plan.Warnings ?? [])
            WriteWarning($"{handover.Node.Name}: {warning}");
        string description = TerminalText.Escape(handover.Describe());
        return (Force && !IsWhatIf) || ShouldProcess(description, description, $"{handover.Request.Kind} {handover.Name}?");
    }
}
