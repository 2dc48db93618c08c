using System.Collections.Concurrent;
using VersionManager.Contracts.Comparisons;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Rollouts;

namespace VersionManager.Fleet.Rollouts;

/// <summary>Prints a line for each revision and gate result, and records gate results as events on the nodes.</summary>
internal sealed class RolloutReporter(RolloutFleet fleet, RolloutRecord known, IWorkOutput output, CancellationToken cancellation)
{
    private const int EventCopies = 3;
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(1);

    private readonly ConcurrentQueue<Task> _events = [];
    private readonly int _steps = RolloutPlan.Read(known)?.Steps.Count ?? 0;
    private string? _lastLine;

    public void Revised(RolloutRecord record)
    {
        string clients = record.IsSuspected ? " Clients return to the old version." : "";
        string line =
            $"[{Math.Min(record.Step + 1, _steps)}/{_steps}] "
            + record.State switch
            {
                RolloutState.Paused => $"Paused: {record.Message}{clients} Approve-AppRollout {record.Application} continues.",
                RolloutState.Suspended => $"{record.Message}{clients} Resume-AppRollout {record.Application} continues.",
                RolloutState.RollingBack => $"Rolling back: {record.Message}",
                RolloutState.RolledBack => $"{record.Version} is rolled back.",
                _ => record.Message,
            };
        if (Interlocked.Exchange(ref _lastLine, line) == line)
            return;
        output.WriteHost(line);
        Waiting(line);
    }

    /// <summary>Names the settings that members have restored.</summary>
    public void Ended(IEnumerable<MemberLink> links)
    {
        foreach (
            IGrouping<string, string> nodes in links
                .Where(link => link.Status?.RestoredSettings is not null)
                .GroupBy(link => SettingText.Restored(fleet.Application, link.Status?.RestoredSettings ?? []), link => link.Name)
        )
            output.WriteWarning($"{string.Join(", ", nodes)}: {nodes.Key}");
    }

    /// <summary>Prints a hook's output line by line. A message has only one line.</summary>
    public void Printed(SchemaMigration migration)
    {
        if (migration.Output is not [_, ..] text)
            return;
        output.WriteHost($"  The migration on {migration.Node} wrote:");
        foreach (string line in text.Split('\n'))
            output.WriteHost($"    {line}");
    }

    public void Warn(string warning) => output.WriteWarning(warning);

    public void Waiting(string reason) => output.Progress(fleet.Application, reason);

    public void Judged(RolloutRecord record, IReadOnlyList<GateResult> results, ComparisonSummary? comparison = null)
    {
        // The rollback that follows prints the other failures.
        foreach (GateResult result in results.Where(result => result is not { Outcome: GateOutcome.Failed, Node: null }))
            output.WriteHost(
                $"  {result.Gate}{(result.Node is null ? "" : $" on {result.Node}")}: {result.Outcome}. {result.Message}"
            );

        // The record's message has no values, because it is sent between nodes.
        if (comparison?.Differences is [{ Examples: [var example, ..] } first, ..])
            output.WriteHost(
                $"  {example.Request}, {first.Field}: {example.Active ?? "nothing"} became {example.Shadow ?? "nothing"}. "
                    + "Export-VmReport shows more."
            );
        var request = new RecordGatesRequest(Guid.NewGuid(), record.Application, record.Version, record.Id, record.Step, results)
        {
            Comparison = comparison?.Abridge(text => text),
        };
        foreach (
            var (_, node) in record.Members.Zip(fleet.Nodes).OrderByDescending(member => member.First.Stage).Take(EventCopies)
        )
            _events.Enqueue(RecordAsync(node, request));
    }

    /// <summary>Waits briefly for the events to be stored.</summary>
    public async Task FlushAsync() =>
        await Task.WhenAll(_events).WaitAsync(FlushTimeout, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task RecordAsync(IRolloutNode node, RecordGatesRequest request)
    {
        try
        {
            await node.RecordGatesAsync(request, cancellation).ConfigureAwait(false);
        }
        catch (Exception error) when (error is NodeException or ProblemException)
        {
            output.WriteVerbose($"The gate results were not recorded. {error.Message}");
        }
    }
}
