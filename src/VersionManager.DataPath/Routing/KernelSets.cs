using System.Threading.Channels;
using VersionManager.DataPath.Rules;

namespace VersionManager.DataPath.Routing;

/// <summary>
/// Keeps the kernel's sets that traffic fills: known nodes, unmanaged hosts, fresh refusals. The data path only queues; changes
/// of one moment become one transaction.
/// </summary>
internal sealed class KernelSets(NodeRules rules, RouterLog log) : IAsyncDisposable
{
    private const int Capacity = 4096;

    private readonly Channel<RuleChange> _changes = Channel.CreateBounded<RuleChange>(
        new BoundedChannelOptions(Capacity) { FullMode = BoundedChannelFullMode.DropWrite }
    );
    private Task _worker = Task.CompletedTask;

    /// <summary>Begins to carry out what is queued; the table must be up.</summary>
    public void Start() => _worker = Task.Run(WorkAsync);

    /// <summary>Queues a change; it is dropped if the queue is full.</summary>
    public void Queue(RuleChange change) => _changes.Writer.TryWrite(change);

    /// <summary>A peer refused: for a moment the kernel refuses that guest's connections itself, before they seem to
    /// succeed.</summary>
    public void IsRefused(uint guest, uint destination, int port, TimeSpan lifetime) =>
        Queue(RuleChange.Refused(guest, destination, port, lifetime));

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _changes.Writer.TryComplete();
        await _worker;
    }

    private async Task WorkAsync()
    {
        while (await _changes.Reader.WaitToReadAsync())
        {
            List<RuleChange> changes = [];
            while (_changes.Reader.TryRead(out RuleChange? change))
                changes.Add(change);
            try
            {
                await rules.UpdateAsync([.. changes.Distinct()], CancellationToken.None);
            }
#pragma warning disable CA1031 // The sets only make things faster and refusals truer; without them flows still take the right way.
            catch (Exception error)
#pragma warning restore CA1031
            {
                log.SetsNotUpdated(error);
            }
        }
    }
}
