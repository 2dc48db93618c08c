using System.Collections.Concurrent;
using VersionManager.Contracts.Control;

namespace VersionManager.Fleet.Cutovers;

/// <summary>The work of <c>Compare-AppVersion -Data</c>: has each node compare the copy that follows or waits there.</summary>
internal sealed class DataComparison(string application, Version? version, FleetWork work)
{
    private const int WaitSeconds = 25;

    private readonly ConcurrentDictionary<string, TrafficInfo> _traffic = new();
    private readonly ConcurrentDictionary<string, AppVerification> _records = new();

    /// <summary>Writes the records, and then the errors. Nodes without the application are left out.</summary>
    public async Task RunAsync(IReadOnlyList<NodeReference> nodes)
    {
        ConcurrentDictionary<NodeReference, Exception> failures = [];
        await work.OnEachAsync(nodes, CompareAsync, (node, error) => failures[node] = error).ConfigureAwait(false);
        AppVerification[] records = [.. _records.Values.OrderBy(record => record.Node, StringComparer.OrdinalIgnoreCase)];
        foreach (AppVerification record in records)
            work.Output.Write(record);
        foreach (AppVerification record in records)
            Judge(record);
        foreach (NodeReference node in nodes.Where(failures.ContainsKey))
        {
            if (failures[node] is ProblemException { Code: ProblemCode.ComparisonUnavailable } error && IsCovered(error.Node))
                work.Output.WriteWarning(error.Message);
            else
                work.Fail(failures[node], node.Name);
        }
        if (_traffic.IsEmpty && failures.IsEmpty)
        {
            string message = $"None of the nodes runs {application}. Get-AppTraffic shows their applications.";
            work.Fail(new NodeException(NodeErrorKind.ComparisonUnavailable, application, message), application);
        }
    }

    // One member of a cluster may compare for all, such as a database's primary.
    private bool IsCovered(string node) =>
        _traffic.TryGetValue(node, out TrafficInfo? traffic)
        && _records.Values.Any(record => traffic.Members.Contains(record.Member));

    private void Judge(AppVerification record)
    {
        foreach (string repairs in VerificationInfo.DescribeRepairs(application, [record]))
            work.Output.WriteWarning($"{record.Node}: {repairs}");
        if (record.Differences.Count > 0)
        {
            string message =
                $"the copy of {application} differs from its source in {string.Join(", ", record.Differences)}. "
                + (record.Phase == "waiting" ? "Its cutover is aborted, so copy again." : "A rollback must repair that first.");
            work.Fail(NodeErrorKind.CopyDiffers.At(record.Node, message), record.Node);
        }
        else if (record.Coverage < 1)
        {
            work.Output.WriteWarning(
                $"{record.Node}: only {VerificationText.Percent(record.Coverage)} of the copy of {application} is verified. "
                    + "See NotCompared, and Get-AppTraffic."
            );
        }
    }

    private async Task CompareAsync(VmNode node)
    {
        using var done = CancellationTokenSource.CreateLinkedTokenSource(work.Cancellation);
        Task showing = Task.CompletedTask;
        try
        {
            if (await node.Client.FindTrafficAsync(application, done.Token).ConfigureAwait(false) is not { } traffic)
                return;
            _traffic[node.Name] = traffic;
            showing = ShowProgressAsync(node, done.Token);
            VerificationInfo record = await node.Client.CompareDataAsync(application, version, done.Token).ConfigureAwait(false);
            _records[node.Name] = new AppVerification(node.Name, application, record);
        }
        finally
        {
            await done.CancelAsync().ConfigureAwait(false);
            await showing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            work.Output.Done(node.Name);
        }
    }

    private async Task ShowProgressAsync(VmNode node, CancellationToken cancellation)
    {
        for (long? after = null; ; )
        {
            TrafficList list = await node
                .Client.GetTrafficAsync(application, after, WaitSeconds, cancellation)
                .ConfigureAwait(false);
            after = list.Sequence;
            if (list.Items is [var traffic])
                work.Output.Progress(node.Name, traffic.ComparisonStatus ?? "Comparing", traffic.ComparisonProgress);
        }
    }
}
