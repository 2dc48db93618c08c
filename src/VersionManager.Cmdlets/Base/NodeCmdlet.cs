using System.Management.Automation;
using VersionManager.Contracts.Findings;
using VersionManager.Fleet;

namespace VersionManager.Cmdlets;

/// <summary>A cmdlet that works on nodes: collects the work while it reads the pipeline, then does it on many nodes at
/// once.</summary>
public abstract class NodeCmdlet : VmCmdlet
{
    private readonly List<WorkItem> _work = [];
    private readonly List<string> _selected = [];
    private bool _hasCandidates;

    /// <summary>Selects only nodes that have at least one of these tags. Wildcards are allowed.</summary>
    [Parameter]
    [ArgumentCompleter(typeof(TagCompleter))]
    [SupportsWildcards]
    [ValidateNotNullOrEmpty]
    [TextTransformation]
    public string[]? Tag { get; set; }

    /// <summary>The maximum number of nodes to work on in parallel, 1 to 1024. The default is 32.</summary>
    [Parameter]
    [ValidateRange(1, 1024)]
    [NumberTransformation]
    public int ThrottleLimit { get; set; } = 32;

    /// <summary>Whether the work waits for something on each node: then all nodes are waited for at once, and
    /// <see cref="ThrottleLimit"/> is how many are connected to at a time.</summary>
    private protected virtual bool Waits => false;

    /// <summary>Whether objects are written as they arrive instead of in node order.</summary>
    private protected virtual bool Interleaves => false;

    /// <summary>The harmful findings that the operator has accepted. A cmdlet that has any takes them as
    /// <c>-Accept</c>.</summary>
    private protected virtual Consent Consent => Consent.None;

    /// <summary>The activity that the progress display shows.</summary>
    private protected abstract string Activity { get; }

    /// <summary>The nodes that this record of the pipeline names.</summary>
    private protected abstract IEnumerable<NodeReference> TargetNodes { get; }

    /// <inheritdoc/>
    protected override void ProcessRecord()
    {
        foreach (NodeReference node in SelectNodes())
            ProcessNode(node);
    }

    /// <inheritdoc/>
    protected override void EndProcessing()
    {
        if (Tag is not null && _hasCandidates && _selected.Count == 0)
            ThrowTerminatingError(
                ErrorRecords.NoNodeMatches($"None of the given nodes has the tag {string.Join(" or ", Tag)}.", Tag[0])
            );
        if (_work.Count > 0)
            RunWork();
        AfterWork();
        OrderErrors(_selected);
        base.EndProcessing();
    }

    /// <summary>Runs when the enqueued work is done, before its errors are written.</summary>
    private protected virtual void AfterWork() { }

    /// <summary>The current record's nodes, after wildcards and tags. One that matches nothing ends the cmdlet.</summary>
    private protected NodeReference[] SelectNodes()
    {
        WarnOfConvertedText();
        var selector = new NodeSelector(ThrowTerminatingError);
        if (!_hasCandidates)
            selector.CheckTags(Tag);
        _hasCandidates = true;
        NodeReference[] nodes = [.. selector.Expand([.. TargetNodes]).Where(node => NodeSelector.HasTag(node.Name, Tag))];
        _selected.AddRange(nodes.Select(node => node.Name));
        return nodes;
    }

    /// <summary>Confirms and enqueues the work on one node, on the pipeline's thread.</summary>
    private protected abstract void ProcessNode(NodeReference node);

    /// <summary>Adds work on a node, which is connected first if necessary.</summary>
    private protected void Enqueue(NodeReference node, Func<VmNode, PipelineOutput, CancellationToken, Task> work) =>
        _work.Add(new WorkItem(_work.Count, node, work));

    /// <summary>Runs a workflow on other threads.</summary>
    private protected void RunWorkflow(Func<FleetWork, Task> workflow) => Run(output => workflow(WorkOf(output)));

    /// <summary>Runs a workflow on other threads. Returns the default if it is cancelled.</summary>
    private protected T? RunWorkflow<T>(Func<FleetWork, Task<T>> workflow) => Evaluate(output => workflow(WorkOf(output)));

    /// <summary>What a workflow of this cmdlet is given.</summary>
    private protected FleetWork WorkOf(IWorkOutput output) => new(output, ThrottleLimit, Cancellation) { Consent = Consent };

    // One node's items keep their order; nodes run in parallel.
    private void RunWork()
    {
        Progress.Begin(Activity, _work.Count);
        SemaphoreSlim connecting = new(ThrottleLimit);
        Run(output =>
        {
            var ordered = new OrderedOutput(output, _work.Count);
            return FleetRunner.RunAsync(
                _work.GroupBy(item => item.Node.Name, StringComparer.OrdinalIgnoreCase),
                Waits ? _work.Count : ThrottleLimit,
                DoAllAsync,
                (node, error) => output.WriteError(error, node.Key),
                Cancellation
            );

            async Task DoAllAsync(IEnumerable<WorkItem> items, CancellationToken cancellation)
            {
                foreach (WorkItem item in items)
                {
                    try
                    {
                        await DoAsync(item, connecting, Interleaves ? output : ordered.At(item.Position), cancellation)
                            .ConfigureAwait(false);
                    }
                    catch (Exception error)
                        when (error is not OperationCanceledException || !cancellation.IsCancellationRequested)
                    {
                        output.WriteError(error, item.Node.Name);
                    }
                    output.Done(item.Node.Name);
                    ordered.Finish(item.Position);
                }
            }
        });
    }

    private static async Task DoAsync(
        WorkItem item,
        SemaphoreSlim connecting,
        PipelineOutput output,
        CancellationToken cancellation
    )
    {
        await connecting.WaitAsync(cancellation).ConfigureAwait(false);
        VmNode node;
        try
        {
            output.Progress(item.Node.Name, "Working");
            node = await item.Node.ConnectAsync(cancellation).ConfigureAwait(false);
        }
        finally
        {
            connecting.Release();
        }
        await item.Work(node, output, cancellation).ConfigureAwait(false);
    }

    private sealed record WorkItem(int Position, NodeReference Node, Func<VmNode, PipelineOutput, CancellationToken, Task> Work);
}
