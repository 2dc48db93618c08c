using VersionManager.Contracts;
using VersionManager.ProxyService.Cutovers.Peers;

namespace VersionManager.ProxyService.Rollouts;

/// <summary>Sends a rollout summary to another node.</summary>
internal sealed class RolloutPeers(TrafficConnect connect, TimeProvider clock)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>Returns its response; null if it is unreachable.</summary>
    public async Task<RolloutSummary?> SendAsync(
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
