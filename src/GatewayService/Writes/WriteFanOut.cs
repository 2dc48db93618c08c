using VersionManager.Contracts.Control;
using VersionManager.GatewayService.Divergences;
using VersionManager.GatewayService.Idempotency;
using VersionManager.GatewayService.Problems;
using VersionManager.GatewayService.Routes;

namespace VersionManager.GatewayService.Writes;

/// <summary>
/// Sends a write to all versions at once, and to those that start meanwhile, until every version that takes new requests has it,
/// or it is certain that the versions will not agree.
/// </summary>
internal sealed class WriteFanOut(
    HoldOptions hold,
    HoldQueue queue,
    LiveRoutes routes,
    VersionMemory memory,
    WriteOrder order,
    WriteTranslator translator,
    WriteSender sender,
    IdempotencyStore keys,
    DivergenceLog divergences,
    WriteAnswer answer,
    WriteFailure failure,
    ExclusiveWriter exclusive,
    TimeProvider time
)
{
    /// <summary>Returns when the client has the answer to <paramref name="write"/>.</summary>
    /// <exception cref="OperationCanceledException">The client has left.</exception>
    public async Task RunAsync(Write write)
    {
        try
        {
            // The common case needs no agreement: one version, and nothing to translate or to complete.
            RouteSnapshot current = routes.Current;
            if (
                current is { FansOut: true, Provisional: null, Active: [var sole] }
                && write is { Results.Count: 0, Request.Interface: null }
                && !LacksLock(write)
                && routes.TryEnter(sole)
            )
            {
                write.Entered(sole);
                WriteResult result = await sender.SendAsync(write, sole);
                write.Set(sole.Version, result);
                if (result.Outcome == WriteOutcome.Committed && routes.IsOnlyVersionInSync(sole.Version))
                {
                    await answer.AcknowledgeAsync(write, current);
                    return;
                }
                await RecordCommitsAsync(write, [result]);
            }
            await SendToAllAsync(write);
        }
        catch (OperationCanceledException)
        {
            ForgetUnsent(write);
            throw;
        }
    }

    private async Task SendToAllAsync(Write write)
    {
        var retries = new RetryTimeout(hold.Longest, time);
        var settling = new RetryTimeout(hold.Settle, time);
        while (true)
        {
            // Each round uses the versions that run by then: the write may have waited for its turn, or for a version.
            RouteSnapshot current = routes.Current.For(write.Request.Context);
            if (!current.FansOut)
            {
                if (await exclusive.TryRunAsync(write))
                    return;
                continue;
            }
            WriteStep step = RollbackWouldLose(write, current)
                ? WriteStep.Wait
                : WriteVerdict.Decide(write.Outcomes, [.. current.Active.Select(route => route.Version)]);
            // New routes wait for overlapping writes, so such a write must give up its lock before it waits for new routes.
            if (step is WriteStep.Wait or WriteStep.Fail && write.PathLease?.TryMakeExclusive() == false)
                write.ReleasePath();
            switch (step)
            {
                case WriteStep.Wait:
                    if (await queue.WaitAsync(current.Replaced, retries.Left, Abandon(write)))
                    {
                        RetryAfterHold(write, retries);
                        continue;
                    }
                    await failure.FailAsync(write);
                    return;
                case WriteStep.Send when LacksLock(write):
                    write.PathLease = await order.EnterAsync(write.Request.Path, canShare: !write.WasSent, Abandon(write));
                    continue;
                case WriteStep.Send:
                    if (await SendAsync(write, current) is not { } untranslated)
                        continue;
                    ForgetUnsent(write);
                    await untranslated.WriteAsync(write.Request.Context.Response);
                    return;
                // Without the write, a version that is soon back would be of no use to go back to.
                case WriteStep.Acknowledge
                    when await queue.WaitAsync(current.Replaced, routes.WaitForReturning(hold.Return), CancellationToken.None):
                    RetryAfterHold(write, retries);
                    continue;
                case WriteStep.Acknowledge:
                    if (!routes.TryAcknowledge(write.Committed(), out bool marked))
                        continue;
                    if (marked)
                        await memory.SaveAsync();
                    await answer.AcknowledgeAsync(write, current);
                    return;
                case WriteStep.Fail when await SettleAsync(write, current, retries, settling):
                    continue;
                case WriteStep.Refuse:
                    await answer.RefuseAsync(write, current);
                    return;
                default:
                    await failure.FailAsync(write);
                    return;
            }
        }
    }

    /// <returns>The problem when the write cannot be translated, so that nothing was sent; null otherwise.</returns>
    private async Task<GatewayProblem?> SendAsync(Write write, RouteSnapshot current)
    {
        Route[] missing = [.. current.Active.Where(route => !write.Results.ContainsKey(route.Version) && routes.TryEnter(route))];
        foreach (Route route in missing)
            write.Entered(route);
        if (await translator.TranslateAsync(write, current, missing) is { } problem)
            return problem;
        if (!write.Begun && missing.Length + write.Results.Count > 1)
        {
            await divergences.BeginAsync(write.Describe(missing.Select(route => route.Version)));
            write.Begun = true;
        }
        WriteResult[] results = await Task.WhenAll(missing.Select(route => sender.SendAsync(write, route)));
        for (int i = 0; i < missing.Length; i++)
            write.Set(missing[i].Version, results[i]);
        write.RejectLoneRedirects();
        await RecordCommitsAsync(write, results);
        return null;
    }

    private Task RecordCommitsAsync(Write write, WriteResult[] results) =>
        results.Any(result => result.Outcome == WriteOutcome.Committed) && write.Remember() is { } record
            ? keys.PutAsync(record)
            : Task.CompletedTask;

    private static bool RollbackWouldLose(Write write, RouteSnapshot current) =>
        current.Active is [var sole]
        && sole.Version == current.Provisional
        && write.Committed().All(version => version == sole.Version);

    private static bool LacksLock(Write write) => write is { PathLease: null, Request.IsOrdered: true };

    /// <summary>
    /// Gives a version whose connection failed a moment to leave the routes or come back, then retries where that is safe.
    /// </summary>
    /// <returns>False when there is nothing to wait for.</returns>
    private static async Task<bool> SettleAsync(Write write, RouteSnapshot current, RetryTimeout retries, RetryTimeout settling)
    {
        Version[] lost =
        [
            .. current
                .Active.Select(route => route.Version)
                .Where(version => write.Results.TryGetValue(version, out WriteResult? result) && result.IsConnection),
        ];
        bool hopeless = current.Active.Any(route =>
            write.Results.TryGetValue(route.Version, out WriteResult? result)
            && !result.IsConnection
            && !WriteVerdict.Has(result.Outcome)
        );
        if (lost.Length == 0 || hopeless)
            return false;
        // A node where no version can be reached is like one without versions.
        bool unreachable = write.Results.Values.All(result => result.Outcome == WriteOutcome.Unsent);
        bool goOn = unreachable
            ? await retries.PauseAsync(current.Replaced, Abandon(write))
            : await settling.PauseAsync(current.Replaced, CancellationToken.None);
        if (!goOn)
            return false;
        RetryWhereSafe(write, lost);
        return true;
    }

    /// <summary>Forgets connection failures from before a hold, so that a restarted version gets the write.</summary>
    private static void RetryAfterHold(Write write, RetryTimeout timeout)
    {
        // A write that crashes its guest each time must not be repeated forever.
        if (timeout.Left > TimeSpan.Zero)
            RetryWhereSafe(write, [.. write.Results.Where(result => result.Value.IsConnection).Select(result => result.Key)]);
    }

    private static void RetryWhereSafe(Write write, Version[] versions)
    {
        foreach (Version version in versions)
        {
            if (write.Results[version].Outcome == WriteOutcome.Unsent || write.Request.IsIdempotent)
                write.Retry(version);
        }
    }

    /// <summary>Removes the record of a write that no version has: the next gateway would take it for a divergence.</summary>
    private void ForgetUnsent(Write write)
    {
        if (write is { Begun: true, WasSent: false })
            divergences.Forget(write.Describe());
    }

    /// <summary>Cancelled when the client leaves, but only before anything was sent.</summary>
    private static CancellationToken Abandon(Write write) => write.WasSent ? CancellationToken.None : write.Request.Aborted;
}
