using System.Management.Automation;
using VersionManager.Contracts;
using VersionManager.Contracts.Rollouts;
using VersionManager.Fleet;
using VersionManager.Fleet.Rollouts;

namespace VersionManager.Cmdlets;

/// <summary>A cmdlet that changes a rollout. Its errors end the calling script, whatever the error preference is.</summary>
public abstract class RolloutCmdlet : NodeQueryCmdlet
{
    private static readonly TimeSpan CleanupTimeout = TimeSpan.FromSeconds(3);

    private readonly List<(string Subject, NodeReference Node)> _asked = [];
    private volatile string? _advice;

    /// <summary>An operator's SSH key, for nodes that require signed records: a private key without a passphrase, or any key
    /// whose private half is in the SSH agent.</summary>
    [Parameter]
    [ValidateNotNullOrEmpty]
    [LocalPath]
    public string? SigningKey { get; set; }

    /// <summary>The release folder or application of the current pipeline input.</summary>
    private protected abstract string Subject { get; }

    /// <summary>Whether the command may take the rollout lock from a live holder.</summary>
    private protected bool TakesLock => Consent.Accepts(RolloutLease.RolloutLocked);

    private protected override string? DetachAdvice => _advice;

    private protected override bool IncludesUnconnected => true;

    private protected override void ProcessNode(NodeReference node) => _asked.Add((Subject, node));

    /// <inheritdoc/>
    protected override void EndProcessing()
    {
        foreach (IGrouping<string, NodeReference> group in _asked.GroupBy(asked => asked.Subject, asked => asked.Node))
        {
            NodeReference[] nodes = [.. group.DistinctBy(node => node.Name, StringComparer.OrdinalIgnoreCase)];
            try
            {
                Process(group.Key, nodes, new RolloutAuthor(SignerOf(SigningKey), nodes));
            }
            catch (Exception error) when (error is not RuntimeException)
            {
                throw Fatal(ErrorRecords.Of(error, group.Key));
            }
        }
        base.EndProcessing();
    }

    private protected abstract void Process(string subject, NodeReference[] nodes, RolloutAuthor author);

    private protected override ErrorRecord Intercept(ErrorRecord error) => throw Fatal(error);

    /// <summary>Does work on other threads. However the cmdlet ends, the work is cancelled and can release the lock.</summary>
    private protected T Execute<T>(Func<PipelineOutput, FleetWork, Task<T>> workflow)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        Task<T>? running = null;
        try
        {
            Progress.Begin(Activity, 1);
            Run(output => running = workflow(output, WorkOf(output) with { Cancellation = ended.Token }));
            return running is { IsCompletedSuccessfully: true } ? running.Result : throw new PipelineStoppedException();
        }
        finally
        {
            ended.Cancel();
            Task.WaitAny([running ?? Task.CompletedTask], CleanupTimeout);
        }
    }

    /// <summary>Runs an operation of the driver, and shows its progress.</summary>
    private protected AppRollout Drive(
        RolloutTarget target,
        DriverSettings settings,
        Func<RolloutDriver, CancellationToken, Task<AppRollout>> operation,
        ScriptBlock[]? gates = null
    )
    {
        string application = target.Record.Application;
        return Drive(
            "The rollout holds its position. "
                + $"Continue with Resume-AppRollout {application}, or roll back with Stop-AppRollout {application}.",
            (output, work) => target.DriveAsync(work, settings with { Gates = output.Gates(gates) }, operation)
        );
    }

    /// <summary>Runs work that may include a rollout. The advice is shown after Ctrl-C.</summary>
    private protected AppRollout Drive(string advice, Func<PipelineOutput, FleetWork, Task<AppRollout>> workflow)
    {
        _advice = advice;
        AppRollout result = Execute(workflow);
        _advice = null;
        foreach (
            AppRolloutNode node in result.Nodes.Where(node =>
                result.State == RolloutState.RolledBack && node.Active == result.Version
            )
        )
            WriteWarning(
                $"{result.Application} {result.Version} is still active on {node.Node}, "
                    + "where no other version can take its clients."
            );
        return result;
    }

    /// <summary>Outputs a rollout that has completed or that another shell advances, and fails for any other.</summary>
    private protected void WriteSuccess(AppRollout rollout)
    {
        string stop = $"or roll back with Stop-AppRollout {rollout.Application}.";
        switch (rollout.State)
        {
            case RolloutState.RollingBack or RolloutState.RolledBack:
                throw Fatal(NodeErrorKind.RolloutFailed, rollout, $"was rolled back. {rollout.Message}");
            case RolloutState.Paused:
                throw Fatal(
                    NodeErrorKind.RolloutPaused,
                    rollout,
                    $"is paused. {rollout.Message} Continue with Approve-AppRollout, repeat the step with Resume-AppRollout, "
                        + $"{stop}"
                );
            case RolloutState.Suspended:
                throw Fatal(
                    NodeErrorKind.RolloutSuspended,
                    rollout,
                    $"is unfinished. {rollout.Message} Use Resume-AppRollout, {stop}"
                );
            case RolloutState.Completed:
                foreach (AppRolloutNode node in rollout.Nodes.Where(node => node.Active != rollout.Version))
                    WriteWarning($"{rollout.Version} is not active on {node.Node}. {node.Reason}");
                foreach (AppRolloutNode node in rollout.Nodes.Where(node => node.Active == rollout.Version && node.IsUnserved))
                    WriteWarning($"{rollout.Version} does not serve clients on {node.Node}. {node.Reason}");
                break;
        }
        WriteObject(rollout);
    }

    private protected bool ConfirmPlan(string heading, IEnumerable<string> lines, bool force = false)
    {
        if (force && !IsWhatIf)
            return true;
        string description = string.Join(
            Environment.NewLine + "  ",
            lines.Prepend(heading + ":").Select(TerminalText.EscapeLine)
        );
        return ShouldProcess(description, description, TerminalText.Escape(heading + "?"));
    }

    private protected RuntimeException Fatal(NodeErrorKind kind, AppRollout rollout, string predicate) =>
        Fatal(
            ErrorRecords.Of(
                new NodeException(
                    kind,
                    rollout.Application,
                    $"The rollout of {rollout.Application} {rollout.Version} {predicate}"
                ),
                rollout
            )
        );

    // ThrowTerminatingError ends only the statement: by default the script would go on, and exit with 0.
    private RuntimeException Fatal(ErrorRecord error)
    {
        ErrorRecord qualified = new(
            error.Exception,
            $"{error.FullyQualifiedErrorId.Split(',')[0]},{GetType().FullName}",
            error.CategoryInfo.Category,
            error.TargetObject
        );
        return new RuntimeException(TerminalText.Escape(error.Exception.Message), error.Exception, Escaped(qualified))
        {
            WasThrownFromThrowStatement = true,
        };
    }
}
