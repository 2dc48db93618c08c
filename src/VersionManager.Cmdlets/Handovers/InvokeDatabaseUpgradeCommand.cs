using System.Management.Automation;
using VersionManager.Contracts;
using VersionManager.Fleet;
using VersionManager.Fleet.DatabaseUpgrades;

namespace VersionManager.Cmdlets;

/// <summary>Moves a host's PostgreSQL server to another major version under load, and leaves an ordinary service.</summary>
/// <remarks>
/// It checks the host, installs a temporary daemon if there is none, copies and verifies the data, moves the clients, hands the
/// new version to the host and removes what it has installed. If the copy is refused or fails, the old server is handed back.
/// An older version goes back with every write. After an interruption, run the same command again, from any computer.
/// Hosts are upgraded one at a time, up to the first failure. Servers with standbys are refused.
/// </remarks>
/// <example>
/// <code>Invoke-DatabaseUpgrade n1 -To 18 -WhatIf</code>
/// <para>Shows the plan, and changes nothing.</para>
/// </example>
/// <example>
/// <code>Invoke-DatabaseUpgrade n1 -To 18 -Unit postgresql@15-main -KeepRollback</code>
/// <para>Serves from 18 while 15 follows. Without -KeepRollback, -To 18 then finishes and -To 15 goes back.</para>
/// </example>
[Cmdlet(VerbsLifecycle.Invoke, "DatabaseUpgrade", SupportsShouldProcess = true, ConfirmImpact = ConfirmImpact.High)]
[OutputType(typeof(DatabaseUpgrade))]
public sealed class InvokeDatabaseUpgradeCommand : NodeActionCmdlet
{
    private readonly List<NodeReference> _nodes = [];
    private volatile bool _hasStarted;

    /// <summary>The hosts: names, node objects, or objects with a node's name. A host that is not connected yet is connected
    /// with the settings in ssh_config(5).</summary>
    [Parameter(Mandatory = true, Position = 0, ValueFromPipeline = true, ValueFromPipelineByPropertyName = true)]
    [NodeTransformation]
    [ArgumentCompleter(typeof(NodeCompleter))]
    [SupportsWildcards]
    [ValidateNotNullOrEmpty]
    public override NodeReference[] Node { get; set; } = [];

    /// <summary>A major version that is installed on the host, such as 18, or the folder of its programs there.</summary>
    [Parameter(Mandatory = true)]
    [ValidateNotNullOrEmpty]
    [TextTransformation]
    public string To { get; set; } = "";

    /// <summary>The server's systemd unit, if the host has several servers.</summary>
    [Parameter]
    [ValidateNotNullOrEmpty]
    public string? Unit { get; set; }

    /// <summary>The server's TCP port, if the host has several servers.</summary>
    [Parameter]
    [ValidateRange(1, 65535)]
    [NumberTransformation]
    public int? Port { get; set; }

    /// <summary>Leaves both versions running under the daemon, so that going back is quick.</summary>
    [Parameter]
    public SwitchParameter KeepRollback { get; set; }

    /// <summary>How long the switch may pause clients: seconds, a TimeSpan, or text such as '500ms'. The default
    /// is 5 s.</summary>
    [Parameter]
    [PauseTransformation]
    public TimeSpan? MaxPause { get; set; }

    /// <summary>The SSH key for a host whose own daemon requires signatures.</summary>
    [Parameter]
    [ValidateNotNullOrEmpty]
    public string? SigningKey { get; set; }

    /// <summary>Asks for no confirmation.</summary>
    [Parameter]
    public SwitchParameter Force { get; set; }

    private protected override string Activity => "Upgrading a database";

    private protected override string? DetachAdvice =>
        _hasStarted ? "The host finishes its current step and keeps serving. Run the same command again to continue." : null;

    /// <inheritdoc/>
    protected override void EndProcessing()
    {
        var goal = new UpgradeGoal(To, Unit, Port, KeepRollback) { MaxPause = MaxPause, SigningKey = FullPathOf(SigningKey) };
        NodeReference[] nodes = [.. _nodes.DistinctBy(node => node.Name, StringComparer.OrdinalIgnoreCase)];
        PreparedDatabaseUpgrade?[] plans = [.. nodes.Select(node => Prepare(node, goal))];
        int count = 0;
        // No host changes unless all have passed their checks.
        if (IsWhatIf || !plans.Contains(null))
            count = plans.OfType<PreparedDatabaseUpgrade>().TakeWhile(Upgrade).Count() + 1;
        if (
            !IsWhatIf
            && nodes.Length > 1
            && nodes.Skip(count).ToArray() is [_, ..] skipped
            && !Cancellation.IsCancellationRequested
        )
            WriteWarning($"Nothing was changed on {NodeNames.Of(skipped)}.");
        base.EndProcessing();
    }

    private protected override void ProcessNode(NodeReference node) => _nodes.Add(node);

    private PreparedDatabaseUpgrade? Prepare(NodeReference node, UpgradeGoal goal) =>
        Attempt(
            node.Name,
            async work =>
            {
                VmNode connected = await node.ConnectAsync(work.Cancellation).ConfigureAwait(false);
                return await PreparedDatabaseUpgrade.PrepareAsync(connected, goal, work).ConfigureAwait(false);
            }
        );

    // Returns false if the host has failed.
    private bool Upgrade(PreparedDatabaseUpgrade plan)
    {
        if (plan.Steps.Count > 0 && !IsConfirmed(plan))
            return true;
        _hasStarted = true;
        bool hasRun = false;
        DatabaseUpgrade? result = Attempt(
            plan.Node.Name,
            async work =>
            {
                DatabaseUpgrade? done = await new UpgradeRunner(plan, work).RunAsync().ConfigureAwait(false);
                hasRun = true;
                return done;
            }
        );
        if (result is not null)
            WriteObject(result);
        else if (hasRun)
            return Prepare(new NodeReference(plan.Node), plan.Goal) is { } next && Upgrade(next);
        return hasRun;
    }

    private bool IsConfirmed(PreparedDatabaseUpgrade plan)
    {
        foreach (string warning in plan.Plan?.Release?.Warnings ?? [])
            WriteWarning($"{plan.Node.Name}: {warning}");
        string description = TerminalText.Escape(plan.Describe());
        return (Force && !IsWhatIf) || ShouldProcess(description, description, $"Upgrade the database on {plan.Node.Name}?");
    }

    // Returns null after an error or Ctrl-C.
    private T? Attempt<T>(string node, Func<FleetWork, Task<T?>> workflow)
        where T : class
    {
        Progress.Begin(Activity, 1);
        return RunWorkflow(async work =>
        {
            T? result = null;
            await work.ForEachAsync(
                    [node],
                    async _ => result = await workflow(work).ConfigureAwait(false),
                    (_, error) => work.Fail(error, node)
                )
                .ConfigureAwait(false);
            return result;
        });
    }
}
