using System.Net;
using VersionManager.Contracts;
using VersionManager.Hosting;

namespace VersionManager.ProxyService.Versions.Marks;

/// <summary>
/// Asks every known node for its marks when the daemon starts, before any guest is started again: a node that was away may have
/// missed the end of a version.
/// </summary>
internal sealed class MarkRound(
    MarkExchange exchange,
    TimeSpan timeout,
    TimeProvider clock,
    Random random,
    ILogger<MarkRound> log
) : IAsyncDisposable
{
    private const int AtOnce = 16;
    private static readonly Backoff Backoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));

    private readonly BackgroundTasks _rest = new();

    /// <summary>Returns when all nodes have answered or refused, or the timeout expires; those that did not answer are asked
    /// again later.</summary>
    public async Task RunAsync(
        IReadOnlyCollection<IPAddress> peers,
        IReadOnlyCollection<string> applications,
        CancellationToken cancellation
    )
    {
        (IPAddress Peer, string Application)[] all =
        [
            .. from peer in peers from application in applications select (peer, application),
        ];
        if (all.Length == 0)
            return;
        // In random order, so that a fleet that starts together does not ask one node first.
        random.Shuffle(all);
        Task<(IPAddress, string)[]> first = AskAsync(all);
        await ((Task)first).WaitAsync(timeout, clock, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        if (first is { IsCompletedSuccessfully: true, Result.Length: 0 })
            return;
        MarkLog.Awaited(log, first.IsCompletedSuccessfully ? all.Length - first.Result.Length : 0, all.Length);
        _rest.Run(_ => AskAgainAsync(first), error => MarkLog.RoundFailed(log, error));
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _rest.DisposeAsync();

    private async Task AskAgainAsync(Task<(IPAddress, string)[]> before)
    {
        for (int attempt = 1; await before is { Length: > 0 } silent; attempt++)
        {
            await Task.Delay(Backoff.After(attempt), clock, _rest.Stopping);
            before = AskAsync(silent);
        }
    }

    /// <summary>Asks the nodes; returns those that did not answer.</summary>
    private async Task<(IPAddress, string)[]> AskAsync((IPAddress Peer, string Application)[] asked)
    {
        bool[] answered = new bool[asked.Length];
        await Parallel.ForEachAsync(
            Enumerable.Range(0, asked.Length),
            new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = _rest.Stopping },
            async (index, _) => answered[index] = await exchange.ExchangeAsync(asked[index].Peer, asked[index].Application)
        );
        return [.. asked.Where((_, index) => !answered[index])];
    }
}
