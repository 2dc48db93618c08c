using System.Management.Automation;
using System.Runtime.InteropServices;
using VersionManager.Contracts;
using VersionManager.Contracts.Findings;
using VersionManager.Fleet;
using VersionManager.Fleet.DatabaseUpgrades;

namespace VersionManager.Cmdlets;

/// <summary>What the commands that upgrade a host's database or service share.</summary>
public abstract class HostUpgradeCmdlet : NodeActionCmdlet
{
    private protected const string HostSet = "Host";

    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(10);

    private readonly List<NodeReference> _nodes = [];
    private readonly CancellationTokenSource _abandonment = new();
    private PosixSignalRegistration? _secondInterrupt;
    private volatile bool _hasStarted;

    /// <summary>The hosts: names, node objects, or objects with a node's name. A host that is not connected yet is connected
    /// with the settings in ssh_config(5).</summary>
    [Parameter(Mandatory = true, Position = 0, ValueFromPipeline = true, ValueFromPipelineByPropertyName = true)]
    [NodeTransformation]
    [ArgumentCompleter(typeof(NodeCompleter))]
    [SupportsWildcards]
    [ValidateNotNullOrEmpty]
    public override NodeReference[] Node { get; set; } = [];

    /// <summary>Leaves both versions under the daemon, so that going back is quick.</summary>
    [Parameter]
    public SwitchParameter KeepRollback { get; set; }

    /// <summary>How long the switch may pause clients: seconds, a TimeSpan, or text such as '500ms'. The default is 5 s for
    /// PostgreSQL and MySQL, 10 s for Redis and in Compose, 15 s for etcd, and 60 s for a service.</summary>
    [Parameter]
    [PauseTransformation]
    public TimeSpan? MaxPause { get; set; }

    /// <summary>The SSH key for a host whose own daemon requires signatures.</summary>
    [Parameter(ParameterSetName = HostSet)]
    [ValidateNotNullOrEmpty]
    public string? SigningKey { get; set; }

    /// <summary>Asks for no confirmation.</summary>
    [Parameter]
    public SwitchParameter Force { get; set; }

    /// <summary>Goes on despite findings that can lose data, change access or give wrong results. Takes the ids that a refusal
    /// has named, or whole kinds: Loss, Access and WrongResult.</summary>
    [Parameter]
    [ValidateConsent]
    public string[]? Accept { get; set; }

    private protected override Consent Consent => Consent.Of(Accept);

    private protected override string Activity => $"Upgrading a {Subject}";

    private protected override string? DetachAdvice =>
        _hasStarted
            ? "Stopping. Unless the clients have moved, the upgrade is undone. Press Ctrl-C again to leave at once."
            : null;

    private protected override bool UndoesWork => _hasStarted;

    private protected abstract string Subject { get; }

    private protected NodeReference[] Hosts => [.. _nodes.DistinctBy(node => node.Name, StringComparer.OrdinalIgnoreCase)];

    private protected override void ProcessNode(NodeReference node) => _nodes.Add(node);

    /// <inheritdoc/>
    protected override void StopProcessing()
    {
        // pwsh ignores Ctrl-C while it is stopping a pipeline.
        _secondInterrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, _ => Abandon());
        base.StopProcessing();
    }

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        _secondInterrupt?.Dispose();
        _abandonment.Dispose();
        base.Dispose(disposing);
    }

    private protected void Upgrade(UpgradeGoal goal)
    {
        var locks = new UpgradeLocks();
        try
        {
            goal = goal with { KeepRollback = KeepRollback, MaxPause = MaxPause, SigningKey = FullPathOf(SigningKey) };
            Upgrade(goal with { Locks = IsWhatIf ? null : locks }, plansLeft: 3);
        }
        finally
        {
            locks.DisposeAsync().AsTask().GetAwaiter().GetResult();
        }
    }

    // No host changes unless all have passed their checks.
    private void Upgrade(UpgradeGoal goal, int plansLeft)
    {
        NodeReference[] nodes = Hosts;
        Progress.Begin(Activity, nodes.Length);
        PreparedDatabaseUpgrade[]? plans = RunWorkflow(work => new UpgradeSurvey(goal, Adapt(work)).TryRunAsync(nodes));
        if (plans is [{ IsPreliminary: true } first])
        {
            if (plansLeft == 1)
                WriteError(
                    ErrorRecords.Of(
                        first.Hosts[0].Refuse("its state has changed again. Run the same command again."),
                        first.Names
                    )
                );
            else if (IsConfirmed(first) && TryRun(first))
                Upgrade(goal, plansLeft - 1);
            return;
        }
        string[] skipped = plans is null
            ? [.. nodes.Select(node => node.Name)]
            : [.. plans.SkipWhile(TryUpgrade).Skip(1).Select(plan => plan.Names)];
        if (!IsWhatIf && nodes.Length > 1 && skipped is not [] && !Cancellation.IsCancellationRequested)
            WriteWarning($"Nothing was changed on {NodeNames.Of(skipped)}.");
    }

    private protected bool IsConfirmed(string plan, string names)
    {
        string description = TerminalText.Escape(plan);
        bool isConfirmed = (Force && !IsWhatIf) || ShouldProcess(description, description, $"Upgrade the {Subject} on {names}?");
        _hasStarted |= isConfirmed;
        return isConfirmed;
    }

    // Returns null after it has written the error.
    private protected T? TryOnHost<T>(string names, Func<FleetWork, Task<T>> run)
        where T : class
    {
        Progress.Begin(Activity, 1);
        return RunWorkflow(async plain =>
        {
            FleetWork work = Adapt(plain);
            T? done = null;
            await work.ForEachAsync(
                    [names],
                    async _ => done = await run(work).ConfigureAwait(false),
                    (_, error) => work.Fail(error, (error as NodeException)?.Node ?? names)
                )
                .ConfigureAwait(false);
            return done;
        });
    }

    private void Abandon()
    {
        try
        {
            _abandonment.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The cmdlet has just ended.
        }
    }

    private FleetWork Adapt(FleetWork work) =>
        work with
        {
            Output = new UpgradeOutput(work.Output, Console.IsOutputRedirected && _hasStarted ? LogInterval : null),
            Abandonment = _abandonment.Token,
            NamesPhases = false,
        };

    private bool TryUpgrade(PreparedDatabaseUpgrade plan) => (plan.Steps.Count > 0 && !IsConfirmed(plan)) || TryRun(plan);

    private bool IsConfirmed(PreparedDatabaseUpgrade plan)
    {
        foreach (string warning in plan.Warnings())
            WriteWarning(UpgradeOutput.Reword(warning));
        return IsConfirmed(plan.Describe(), plan.Names);
    }

    // Returns false after an error or Ctrl-C.
    private bool TryRun(PreparedDatabaseUpgrade plan)
    {
        object[]? results = TryOnHost(plan.Names, work => new UpgradeRunner(plan, work).RunAsync());
        Array.ForEach(results ?? [], WriteObject);
        return results is not null;
    }
}
