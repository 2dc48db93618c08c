using VersionManager.Contracts;
using VersionManager.ProxyService.Cutovers.Peers;
using VersionManager.ProxyService.Releases;

namespace VersionManager.ProxyService.Rollouts;

/// <summary>Compares rollout records with one peer. Afterwards both have the newer one.</summary>
internal sealed class RolloutExchange(
    RolloutTable table,
    RolloutIntake intake,
    ReleaseStore store,
    TrafficConnect connect,
    TimeProvider clock,
    ILogger<RolloutExchange> log
)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    private string? _lastRejection;

    /// <summary>Returns the peer's summary after the exchange; null if it is unreachable.</summary>
    public async Task<RolloutSummary?> AskAsync(string application, string address, CancellationToken cancellation)
    {
        if (
            await SendAsync(application, address, new RolloutSummary(table.FindStored(application)?.Digest), cancellation)
            is not { } peer
        )
            return null;

        RolloutSummary own = await RespondAsync(application, peer, cancellation);
        return own.Record is null ? peer : await SendAsync(application, address, own, cancellation);
    }

    /// <inheritdoc cref="RolloutResponder"/>
    public async Task<RolloutSummary> RespondAsync(string application, RolloutSummary peer, CancellationToken cancellation)
    {
        try
        {
            if (peer.Record is { } record)
                await intake.AcceptAsync(application, record, RecordSource.Peer, cancellation);
        }
        catch (Exception error) when (error is RefusalException or IOException)
        {
            if (Interlocked.Exchange(ref _lastRejection, error.Message) != error.Message)
                RolloutLog.Rejected(log, application, error.Message);
        }

        return table.FindStored(application) is { } own
            ? new RolloutSummary(
                own.Digest,
                own.Digest == peer.Digest ? null : own.Envelope,
                store.Find(new ReleaseKey(application, own.Record.Version)) is not null
            )
            : new RolloutSummary();
    }

    private async Task<RolloutSummary?> SendAsync(
        string application,
        string address,
        RolloutSummary own,
        CancellationToken cancellation
    )
    {
        using var deadline = new Deadline(Timeout, clock, cancellation);
        await using var connection = new TrafficConnection(address, application, connect);
        try
        {
            return (await connection.SendAsync(new TrafficMessage(Rollout: own), deadline.Token)).Rollout;
        }
        catch (Exception error) when (error is RefusalException || (error is OperationCanceledException && deadline.HasExpired))
        {
            return null;
        }
    }
}
