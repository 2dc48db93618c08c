using VersionManager.GatewayService.Comparison;

namespace VersionManager.GatewayService.Voting;

/// <summary>Tells a version that really disagrees from a read that raced a write, or a field that changes by itself.</summary>
internal sealed class DissentJudge(BallotCollector collector, VoteTally tally, TimeProvider time)
{
    private const int Repeats = 2;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(10);

    private readonly WriteActivity _writes = new();
    private readonly HashSet<Version> _confirming = [];

    /// <summary>Runs a client's write, and remembers when it was in flight.</summary>
    public async Task TrackAsync(Func<Task> write)
    {
        LinkedListNode<long> ticket = _writes.Begin(time.GetTimestamp());
        try
        {
            await write();
        }
        finally
        {
            _writes.End();
            _writes.Settle(ticket);
        }
    }

    /// <summary>Marks the start of a vote.</summary>
    public long Mark() => _writes.Mark();

    /// <summary>Records a dissent if <paramref name="other"/> differs from the chosen response, and keeps doing so.</summary>
    public async Task JudgeAsync(Question question, Ballot chosen, Ballot other, long mark, bool hasMajority)
    {
        if (question.Difference(chosen, other) is not { } field)
            return;
        Version? dissenter = hasMajority ? other.Route.Version : null;
        bool isKnown = _writes.IsQuietSince(mark) && tally.IsLatest(dissenter, question.RouteText, field);
        if (isKnown || await ConfirmAsync(question, chosen, other))
            tally.CountDissent(dissenter, question.RouteText, field);
    }

    // After the overlapping writes have ended, a race would have changed one of the two responses.
    private async Task<bool> ConfirmAsync(Question question, Ballot chosen, Ballot other)
    {
        lock (_confirming)
        {
            if (!_confirming.Add(other.Route.Version))
                return false;
        }
        try
        {
            for (int i = 0; i < Repeats; i++)
            {
                if (!await WaitForWritesAsync() || !await IsUnchangedAsync(other) || !await IsUnchangedAsync(chosen))
                    return false;
            }
            return true;
        }
        finally
        {
            lock (_confirming)
                _confirming.Remove(other.Route.Version);
        }

        async Task<bool> IsUnchangedAsync(Ballot before) =>
            question.Agree(before, await collector.AskAsync(question, before.Route, CancellationToken.None));
    }

    private async Task<bool> WaitForWritesAsync()
    {
        long started = time.GetTimestamp();
        do
        {
            await Task.Delay(Pause, time);
        } while (!_writes.IsSettledUpTo(started) && time.GetElapsedTime(started) < WriteTimeout);
        return _writes.IsSettledUpTo(started);
    }
}
