using System.Threading.RateLimiting;
using VersionManager.GatewayService.Comparison.Responses;

namespace VersionManager.GatewayService.Comparison;

/// <summary>Repeats reads that differed, at a bounded rate, to tell races and noise from real differences.</summary>
internal sealed class ReadRepeater(MirrorSender sender, WriteActivity writes, MirrorOptions options, TimeProvider time)
    : IDisposable
{
    // One change may be a write that did not pass this gateway.
    private const int ChangesOfNoise = 2;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    private readonly TokenBucketRateLimiter _budget = new(
        new TokenBucketRateLimiterOptions
        {
            TokenLimit = options.RepeatsPerSecond,
            TokensPerPeriod = options.RepeatsPerSecond,
            ReplenishmentPeriod = TimeSpan.FromSeconds(1),
            QueueLimit = options.RepeatsPerSecond,
        }
    );

    public bool HasBudget
    {
        get
        {
            using RateLimitLease lease = _budget.AttemptAcquire(0);
            return lease.IsAcquired;
        }
    }

    /// <summary>
    /// Reads from the shadow once it has the writes that raced a read, and then from the active version. The shadow's state is
    /// then between those of the active version's two responses: if they agree, so must the shadow.
    /// </summary>
    public async Task<(ResponseSnapshot? Shadow, ResponseSnapshot? Active)> RereadAsync(Exchange read)
    {
        for (long started = time.GetTimestamp(); !writes.IsSettledUpTo(read.Ended); )
        {
            if (time.GetElapsedTime(started) > options.MaxReadWait)
                return default;
            await Task.Delay(PollInterval, time);
        }
        MirrorReply reply = await sender.SendToShadowAsync(read);
        return reply.Failure is null ? (reply.Response, await RepeatAsync(read)) : default;
    }

    /// <summary>Tells which fields change in the active version while no write is in flight. Undecided ones are absent.</summary>
    public async Task<Dictionary<string, bool>> FindVaryingAsync(
        Exchange read,
        string[] fields,
        Func<ResponseSnapshot, ResponseSnapshot, Task<HashSet<string>>> findChanged
    )
    {
        Dictionary<string, int> changes = fields.ToDictionary(field => field, _ => 0);
        (ResponseSnapshot before, long mark) = (read.Response, read.Mark);
        bool sawQuietPause = false;
        foreach (TimeSpan pause in new[] { default, default, default, options.RepeatPause, options.RepeatPause })
        {
            bool isUseless = pause > TimeSpan.Zero && !writes.IsQuietSince(mark);
            if (isUseless || changes.Values.All(count => count >= ChangesOfNoise || (count == 0 && sawQuietPause)))
                break;
            await Task.Delay(pause, time);
            long nextMark = writes.Mark();
            if (await RepeatAsync(read) is not { } after)
                break;
            if (writes.IsQuietSince(mark))
            {
                sawQuietPause |= pause > TimeSpan.Zero;
                foreach (string field in (await findChanged(before, after)).Where(changes.ContainsKey))
                    changes[field]++;
            }
            (before, mark) = (after, nextMark);
        }
        return changes
            .Where(entry => entry.Value >= ChangesOfNoise || (entry.Value == 0 && sawQuietPause))
            .ToDictionary(entry => entry.Key, entry => entry.Value > 0);
    }

    public void Dispose() => _budget.Dispose();

    private async Task<ResponseSnapshot?> RepeatAsync(Exchange read)
    {
        using RateLimitLease lease = await _budget.AcquireAsync();
        return lease.IsAcquired ? await sender.RepeatAsync(read) : null;
    }
}
