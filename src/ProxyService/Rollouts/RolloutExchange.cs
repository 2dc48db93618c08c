using VersionManager.Contracts;
using VersionManager.ProxyService.Cutovers.Peers;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Settings;

namespace VersionManager.ProxyService.Rollouts;

/// <summary>Compares rollout records with one peer. Afterwards both have the newer one.</summary>
internal sealed class RolloutExchange(
    RolloutTable table,
    RolloutIntake intake,
    ReleaseStore store,
    SettingStore settings,
    RolloutPeers peers,
    ILogger<RolloutExchange> log
)
{
    private string? _lastRejection;

    /// <summary>Returns the peer's summary after the exchange; null if it is unreachable.</summary>
    public async Task<RolloutSummary?> AskAsync(string application, string address, CancellationToken cancellation)
    {
        if (
            await peers.SendAsync(application, address, new RolloutSummary(table.FindStored(application)?.Digest), cancellation)
            is not { } peer
        )
            return null;

        RolloutSummary own = await RespondAsync(application, peer, cancellation);
        return own.Record is null ? peer : await peers.SendAsync(application, address, own, cancellation);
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

        RolloutSummary summary = table.FindStored(application) is { } own
            ? new RolloutSummary(
                own.Digest,
                own.Digest == peer.Digest ? null : own.Envelope,
                store.Find(new ReleaseKey(application, own.Record.Version)) is not null
            )
            : new RolloutSummary();
        return settings.HistoryOf(application)?.Deployment is { Version: not null } deployment
            ? summary with
            {
                Deployed = deployment.Version,
                Settings = deployment.Settings,
            }
            : summary;
    }
}
