using System.Collections;
using System.Management.Automation;
using System.Net;
using System.Security;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Findings;
using VersionManager.Contracts.Firewalls;
using VersionManager.Fleet;
using VersionManager.Fleet.DatabaseUpgrades;

namespace VersionManager.Cmdlets;

/// <summary>Moves a PostgreSQL, MySQL, MariaDB, Redis, Valkey or etcd server to another version under load, and leaves
/// an ordinary service.</summary>
/// <remarks>
/// It checks the host, installs a temporary daemon if there is none, copies and verifies the data, moves the clients, hands the
/// new version to the host and removes what it has installed. If the copy is refused or fails, the old server is handed back.
/// An older version goes back with every write. After an interruption, run the same command again, from any computer.
/// Give all hosts of a cluster. Separate servers and clusters are upgraded one at a time, up to the first failure.
/// </remarks>
/// <example>
/// <code>Invoke-DatabaseUpgrade n1 -To 18 -WhatIf</code>
/// <para>Shows the plan, and changes nothing.</para>
/// </example>
/// <example>
/// <code>Invoke-DatabaseUpgrade n1 -To 18 -Unit postgresql@15-main -KeepRollback</code>
/// <para>Serves from 18 while 15 follows. Without -KeepRollback, -To 18 then finishes and -To 15 goes back.</para>
/// </example>
/// <example>
/// <code>Invoke-DatabaseUpgrade n1 -ComposeFile /srv/shop/compose.yaml</code>
/// <para>Moves PostgreSQL to the image that this file on the host names, with vmcompose.</para>
/// </example>
[Cmdlet(
    VerbsLifecycle.Invoke,
    "DatabaseUpgrade",
    SupportsShouldProcess = true,
    ConfirmImpact = ConfirmImpact.High,
    DefaultParameterSetName = HostSet
)]
[OutputType(typeof(DatabaseUpgrade))]
public sealed class InvokeDatabaseUpgradeCommand : NodeActionCmdlet
{
    private const string HostSet = "Host";
    private const string ComposeSet = "Compose";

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

    /// <summary>A version that is installed on the host, such as 18 or 8.4, the folder of its programs there, or the code name of
    /// a Debian release.</summary>
    [Parameter(Mandatory = true, ParameterSetName = HostSet)]
    [ValidateNotNullOrEmpty]
    [TextTransformation]
    public string To { get; set; } = "";

    /// <summary>The host's Docker Compose files, in which you have changed PostgreSQL's image.</summary>
    [Parameter(Mandatory = true, ParameterSetName = ComposeSet)]
    [ValidateNotNullOrEmpty]
    public string[] ComposeFile { get; set; } = [];

    /// <summary>The Compose service, if the project has several databases.</summary>
    [Parameter(ParameterSetName = ComposeSet)]
    [ValidatePattern("^[A-Za-z0-9_.][A-Za-z0-9_.-]*$")]
    public string? Service { get; set; }

    /// <summary>The server's systemd unit, if the host has several servers.</summary>
    [Parameter(ParameterSetName = HostSet)]
    [ValidateNotNullOrEmpty]
    public string? Unit { get; set; }

    /// <summary>The server's TCP port, if the host has several servers.</summary>
    [Parameter(ParameterSetName = HostSet)]
    [ValidateRange(1, 65535)]
    [NumberTransformation]
    public int? Port { get; set; }

    /// <summary>Leaves both versions running, so that going back is quick.</summary>
    [Parameter]
    public SwitchParameter KeepRollback { get; set; }

    /// <summary>How long the switch may pause clients: seconds, a TimeSpan, or text such as '500ms'. The default
    /// is 5 s, and 10 s in Compose.</summary>
    [Parameter]
    [PauseTransformation]
    public TimeSpan? MaxPause { get; set; }

    /// <summary>Options of the server's recipe, by name, such as MYSQL_ROOT_PASSWORD. A value is text or a SecureString. The
    /// hosts keep them until the upgrade ends.</summary>
    [Parameter]
    [ValidateNotNull]
    public Hashtable Setting { get; set; } = [];

    /// <summary>The SSH key for a host whose own daemon requires signatures.</summary>
    [Parameter(ParameterSetName = HostSet)]
    [ValidateNotNullOrEmpty]
    public string? SigningKey { get; set; }

    /// <summary>The same as -Accept FirewallBypass: the host's output rules lapse until the upgrade ends.</summary>
    [Parameter(ParameterSetName = HostSet)]
    public SwitchParameter AcceptFirewallBypass { get; set; }

    /// <summary>Asks for no confirmation.</summary>
    [Parameter]
    public SwitchParameter Force { get; set; }

    /// <summary>Goes on despite findings that can lose data, change access or give wrong results. Takes the ids that a refusal
    /// has named, or whole kinds: Loss, Access and WrongResult.</summary>
    [Parameter]
    [ValidateConsent]
    public string[]? Accept { get; set; }

    private protected override Consent Consent => Consent.Of(Accept).WithFirewallBypass(AcceptFirewallBypass);

    private protected override string Activity => "Upgrading a database";

    private protected override string? DetachAdvice =>
        _hasStarted ? "The host finishes its current step and keeps serving. Run the same command again to continue." : null;

    /// <inheritdoc/>
    protected override void EndProcessing()
    {
        var goal = new UpgradeGoal(To, Unit, Port, KeepRollback)
        {
            MaxPause = MaxPause,
            SigningKey = FullPathOf(SigningKey),
            Settings = Setting.Cast<DictionaryEntry>().ToDictionary(entry => $"{entry.Key}", ReadSetting),
        };
        NodeReference[] nodes = [.. _nodes.DistinctBy(node => node.Name, StringComparer.OrdinalIgnoreCase)];
        if (ParameterSetName == HostSet)
            Upgrade(goal, nodes, mayRepair: true);
        else if (nodes.SkipWhile(node => TryUpgradeCompose(node, goal)).Skip(1).ToArray() is [_, ..] skipped && !IsWhatIf)
            WriteWarning($"Nothing was changed on {NodeNames.Of(skipped.Select(node => node.Name))}.");
        base.EndProcessing();
    }

    private protected override void ProcessNode(NodeReference node) => _nodes.Add(node);

    private SetSettingRequest ReadSetting(DictionaryEntry entry)
    {
        (string name, object? value) = ($"{entry.Key}", entry.Value is PSObject wrapped ? wrapped.BaseObject : entry.Value);
        if (!UpgradeGoal.IsOption(name) || value is not (string or SecureString or int))
        {
            string message = TerminalText.EscapeLine(
                $"-Setting takes a recipe's options with text values, and '{name}' is not one."
            );
            RefuseArgument(message, nameof(ProblemCode.InvalidRequest), ErrorCategory.InvalidArgument, name);
        }
        return value is SecureString secret
            ? new(new NetworkCredential("", secret).Password, true)
            : new($"{value}", name.Contains("PASSWORD", StringComparison.Ordinal));
    }

    // No host changes unless all have passed their checks.
    private void Upgrade(UpgradeGoal goal, NodeReference[] nodes, bool mayRepair)
    {
        Progress.Begin(Activity, nodes.Length);
        PreparedDatabaseUpgrade[]? plans = RunWorkflow(work => new UpgradeSurvey(goal, work).TryRunAsync(nodes));
        if (plans is [{ Plan: null } repair])
        {
            if (!mayRepair)
                WriteError(ErrorRecords.Of(repair.Hosts[0].Refuse("its temporary daemon has stopped again."), repair.Names));
            else if (IsConfirmed(repair) && TryRun(repair))
                Upgrade(goal, nodes, mayRepair: false);
            return;
        }
        string[] skipped = plans is null
            ? [.. nodes.Select(node => node.Name)]
            : [.. plans.SkipWhile(TryUpgrade).Skip(1).Select(plan => plan.Names)];
        if (!IsWhatIf && nodes.Length > 1 && skipped is not [] && !Cancellation.IsCancellationRequested)
            WriteWarning($"Nothing was changed on {NodeNames.Of(skipped)}.");
    }

    private bool TryUpgradeCompose(NodeReference node, UpgradeGoal goal)
    {
        var upgrade = new ComposeUpgrade(node, ComposeFile, Service, goal);
        Progress.Begin(Activity, 1);
        if (TryOnHost(node.Name, upgrade.PlanAsync) is not { } plan)
            return false;
        string description = TerminalText.Escape($"On {node.Name}: {string.Join('\n', plan)}");
        if ((!Force || IsWhatIf) && !ShouldProcess(description, description, $"Upgrade the database on {node.Name}?"))
            return true;
        _hasStarted = true;
        if (TryOnHost(node.Name, upgrade.UpgradeAsync) is not { } result)
            return false;
        WriteObject(result);
        return true;
    }

    private bool TryUpgrade(PreparedDatabaseUpgrade plan) => (plan.Steps.Count > 0 && !IsConfirmed(plan)) || TryRun(plan);

    private bool IsConfirmed(PreparedDatabaseUpgrade plan)
    {
        foreach (string warning in plan.Warnings())
            WriteWarning(TerminalText.Escape(warning));
        string description = TerminalText.Escape(plan.Describe());
        return (Force && !IsWhatIf) || ShouldProcess(description, description, $"Upgrade the database on {plan.Names}?");
    }

    // Returns false after an error or Ctrl-C.
    private bool TryRun(PreparedDatabaseUpgrade plan)
    {
        _hasStarted = true;
        DatabaseUpgrade[]? results = TryOnHost(plan.Names, work => new UpgradeRunner(plan, work).RunAsync());
        Array.ForEach(results ?? [], WriteObject);
        return results is not null;
    }

    // Returns null after it has written the error.
    private T? TryOnHost<T>(string names, Func<FleetWork, Task<T>> run)
        where T : class =>
        RunWorkflow(async work =>
        {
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
