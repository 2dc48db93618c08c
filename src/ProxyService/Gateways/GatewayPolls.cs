using System.Collections.Immutable;
using VersionManager.Kernel.Processes;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Gateways;

/// <summary>What a gateway process confirms by polling for routes.</summary>
/// <param name="Sequence">The routes that it uses; -1 if unknown.</param>
/// <param name="IsFenced">Whether it has completed the fence of those routes, if they have one.</param>
internal sealed record GatewayPoll(long Sequence, bool IsFenced);

/// <summary>The last poll of every gateway process that may have routes. During a handover an application has several.</summary>
internal sealed class GatewayPolls(GatewayStore store, TimeProvider clock)
{
    private readonly Lock _lock = new();

    // Processes that outlived the previous daemon have its routes.
    private readonly ChangeFeed<ImmutableDictionary<NodeProcess, GatewayPoll>> _polls = new(
        store
            .All.Select(record => record.Process)
            .Distinct()
            .ToImmutableDictionary(process => process, _ => new GatewayPoll(-1, IsFenced: false)),
        clock
    );

    /// <summary>Changes with every poll.</summary>
    public long Revision => _polls.Snapshot.Sequence;

    /// <summary>The last poll of a process; null if it has never received routes.</summary>
    public GatewayPoll? LastOf(NodeProcess process) => _polls.Value.GetValueOrDefault(process);

    /// <summary>Records a poll. Call it before reading the routes for the response.</summary>
    public void Record(NodeProcess process, GatewayPoll poll)
    {
        lock (_lock)
            _polls.Publish(
                _polls.Value.RemoveRange(_polls.Value.Keys.Where(known => store.Find(known) is null)).SetItem(process, poll)
            );
    }

    /// <summary>Waits for a poll after <paramref name="revision"/>, or until the timeout.</summary>
    public Task WaitAsync(long revision, TimeSpan timeout, CancellationToken cancellation) =>
        _polls.WaitAsync(revision, timeout, cancellation);
}
