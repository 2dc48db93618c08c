using VersionManager.Contracts;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Versions;

namespace VersionManager.ProxyService.Rollouts;

/// <summary>Brings rollout records to the members that the operator could not reach.</summary>
internal sealed class RolloutGossip(
    OwnAddress self,
    RolloutTable table,
    RolloutIntake intake,
    RolloutExchange exchange,
    VersionTable versions,
    TimeProvider clock,
    Random random
)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private static readonly Backoff Telling = new(Interval, TimeSpan.FromMinutes(1));

    /// <summary>Compares records with random members while the rollout is open. Then tells the next member how it ended, since
    /// one that has never heard of it does not ask.</summary>
    public async Task RunAsync(string application, CancellationToken cancellation)
    {
        while (versions.View.TrafficOf(application).Rollout is { IsOpen: true } || table.Find(application) is { IsOpen: true })
        {
            await Task.Delay(Interval, clock, cancellation);
            if (OthersOf(application) is { Length: > 0 } others)
                await exchange.AskAsync(application, others[random.Next(others.Length)], cancellation);
            await RefreshAsync(application, cancellation);
        }

        for (int attempt = 1; OthersOf(application) is [var next, ..]; attempt++)
        {
            await Task.Delay(Telling.After(attempt), clock, cancellation);
            if (await exchange.AskAsync(application, next, cancellation) is not null)
                return;
        }
    }

    private async Task RefreshAsync(string application, CancellationToken cancellation)
    {
        try
        {
            await intake.RefreshAsync(application, cancellation);
        }
        catch (RefusalException)
        {
            // The rollout holds its position without the coordinator, and the status says why.
        }
    }

    // The other members as a ring that starts after this node.
    private string[] OthersOf(string application)
    {
        string[] members =
        [
            .. versions.View.TrafficOf(application).Rollout?.Members
                ?? table.Find(application)?.Members.Select(member => member.Address)
                ?? [],
        ];
        int own = Array.IndexOf(members, self.Value);
        return own < 0 ? members : [.. members[(own + 1)..], .. members[..own]];
    }
}
