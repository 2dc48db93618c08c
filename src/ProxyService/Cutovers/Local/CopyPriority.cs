using VersionManager.Contracts;
using VersionManager.Guests.Model;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Reconciling;
using VersionManager.ProxyService.Traffic;

namespace VersionManager.ProxyService.Cutovers.Local;

/// <summary>Gives the clients' version precedence over the target of a pre-copy, until the copy stalls or replicates.</summary>
internal sealed class CopyPriority(IGuestHost guests, StatusBoard board, TimeProvider clock, ILogger<CopyPriority> log)
{
    private const int LowWeight = 25;
    private const int FullWeight = 100;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Runs a pre-copy. The target has its full weight afterwards, because clients then wait for it.</summary>
    public async Task RunAsync(ReleaseKey target, Func<Task> copy)
    {
        double reached = 0;
        long advancedAt = clock.GetTimestamp();
        bool isLow = true;
        void Check(object? state)
        {
            CommandProgress? reported = board.Of(target.Application).Local?.Hook;
            if (reported?.Progress is double progress && progress > reached)
                (reached, advancedAt) = (progress, clock.GetTimestamp());
            // With a low weight, replication might never catch up, and its lag would lengthen the pause.
            bool isReplicating = reported?.LagBytes is not null;
            if (isLow && (isReplicating || clock.GetElapsedTime(advancedAt) >= StallTimeout))
            {
                isLow = false;
                Restore(target);
            }
        }
        SetWeight(target, LowWeight);
        try
        {
            await using ITimer timer = clock.CreateTimer(Check, null, Interval, Interval);
            await copy();
        }
        finally
        {
            Restore(target);
        }
    }

    /// <summary>Also for a target whose pre-copy an earlier daemon has left.</summary>
    public void Restore(ReleaseKey target) => SetWeight(target, FullWeight);

    private void SetWeight(ReleaseKey target, int percent)
    {
        try
        {
            guests.SetWeight(target, percent);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            TrafficLog.Problem(log, target.Application, $"The CPU and I/O weights of {target} were not changed. {error.Message}");
        }
    }
}
