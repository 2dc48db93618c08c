using System.Management.Automation;
using VersionManager.Contracts.Findings;
using VersionManager.Fleet;
using VersionManager.Fleet.Cutovers;
using VersionManager.Fleet.Signing;

namespace VersionManager.Cmdlets;

/// <summary>A cmdlet that moves an application's clients by cutover.</summary>
public abstract class CutoverCmdlet : ApplicationActionCmdlet
{
    /// <summary>How long a cutover may pause clients before it is aborted, up to an hour: seconds, a TimeSpan, or text such as
    /// '500ms' or '2s'. The default is the release's limit.</summary>
    [Parameter]
    [PauseTransformation]
    public TimeSpan? MaxPause { get; set; }

    /// <summary>Nodes to leave out, as names, node objects or addresses. An excluded member of a cluster accepts no clients until
    /// it is included again. Excluding a member that is only partitioned, or whose daemon alone is down, is unsafe.</summary>
    [Parameter]
    [NodeTransformation]
    [ArgumentCompleter(typeof(NodeCompleter))]
    public NodeReference[]? Exclude { get; set; }

    /// <summary>Allows a cutover whose data cannot be copied, for example without a reverse hook. Data that can be copied still
    /// is. -Force does not imply this.</summary>
    [Parameter]
    public SwitchParameter AcceptDataLoss { get; set; }

    /// <summary>Runs no check, copy or verify hook in the cutover. Requires -AcceptDataLoss.</summary>
    [Parameter]
    public SwitchParameter SkipMigration { get; set; }

    /// <summary>An operator's SSH key, for nodes that require signed records: a private key without a passphrase, or any key
    /// whose private half is in the SSH agent.</summary>
    [Parameter]
    [ValidateNotNullOrEmpty]
    public string? SigningKey { get; set; }

    /// <summary>Goes on despite findings that can lose data, change access or give wrong results. Takes the ids that a refusal
    /// has named, or whole kinds: Loss, Access and WrongResult.</summary>
    [Parameter]
    [ValidateConsent]
    public string[]? Accept { get; set; }

    private protected override Consent Consent => Consent.Of(Accept).With(Harm.Loss, AcceptDataLoss);

    private protected RecordSigner Signer { get; private set; } = RecordSigner.None;

    private protected CutoverOptions Options =>
        new(MaxPause, Consent.Accepts(Harm.Loss), SkipMigration, Exclude ?? [], []) { Signer = Signer };

    /// <inheritdoc/>
    protected override void BeginProcessing()
    {
        base.BeginProcessing();
        Signer = SignerOf(SigningKey);
    }

    /// <summary>Makes a plan on another thread. Returns null if that fails or is cancelled, and reports the error.</summary>
    private protected T? Prepare<T>(string activity, Func<FleetWork, Task<T>> plan)
        where T : class?
    {
        Progress.Begin(activity, 1);
        try
        {
            return RunWorkflow(plan);
        }
        catch (NodeException error)
        {
            Report(ErrorRecords.Of(error, error.Node));
            return null;
        }
        catch (ProblemException error)
        {
            Report(ErrorRecords.Of(error, error.Node));
            return null;
        }
    }

    /// <summary>Shows the notes of confirmed cutovers, runs them, and reports their errors.</summary>
    /// <returns>Those that succeeded, with a null result where none was needed.</returns>
    private protected IReadOnlyDictionary<PlannedCutover, AppCutover?> RunCutovers(IReadOnlyList<PlannedCutover> cutovers)
    {
        if (cutovers.Count == 0)
            return new Dictionary<PlannedCutover, AppCutover?>();
        Progress.Begin(Activity, cutovers.Count);
        // On this thread, so that -WarningAction Stop takes effect before any cutover starts.
        foreach (PlannedCutover cutover in cutovers)
            Announce(cutover);
        return RunWorkflow(work => CutoverRunner.RunAllAsync(cutovers, work)) ?? throw new PipelineStoppedException();
    }

    private void Announce(PlannedCutover cutover)
    {
        string node = cutover.Coordinator.Name;
        if (cutover.Running is { } running)
            WriteWarning($"{node}: following a cutover to {running.To} that is already running. It keeps its own options.");
        if (cutover.ExclusionWarning is { } exclusion)
            WriteWarning(exclusion);
        if (cutover.LossWarning is { } loss)
            WriteWarning($"{node}: {loss}");
        foreach (string note in cutover.Notes)
            WriteHost(note);
    }
}
