using VersionManager.Contracts.Control;
using VersionManager.GatewayService.Divergences;
using VersionManager.GatewayService.Problems;
using VersionManager.GatewayService.Routes;

namespace VersionManager.GatewayService.Writes;

/// <summary>
/// Sends a write at most once, to the one version that accepts clients. A cutover copies that version's data and single
/// shares it, so sending it to the next version too would apply it twice.
/// </summary>
internal sealed class ExclusiveWriter(
    HoldOptions hold,
    HoldQueue queue,
    LiveRoutes routes,
    WriteTranslator translator,
    WriteSender sender,
    DivergenceLog divergences,
    WriteAnswer answer,
    WriteFailure failure,
    TimeProvider time
)
{
    /// <summary>Completes a write, including one that started before the routes became exclusive.</summary>
    /// <returns>False if the routes stopped being exclusive before it was sent. Otherwise the client has its response.</returns>
    public async Task<bool> TryRunAsync(Write write)
    {
        write.ReleasePath();
        write.Recall();
        HttpContext context = write.Request.Context;
        RouteSnapshot current = routes.Current.For(context);
        var retries = new RetryTimeout(hold.Longest, time);
        while (NeedsSending(write, current))
        {
            bool wasUnreachable = write.Results.Values.Any(result => result.Outcome == WriteOutcome.Unsent);
            // A write that only waits must not delay the fence.
            write.ResetUnsent();
            bool timedOut =
                wasUnreachable
                && !current.TryFallBack(context)
                && !await retries.PauseAsync(current.Replaced, write.Request.Aborted);
            if (timedOut || await queue.WaitForVersionAsync(context, write.Request.Aborted) is not { } open)
            {
                await RejectAsync(write, ClientProblems.NoVersion(hold.Settle));
                return true;
            }
            if (open.FansOut)
                return false;
            current = open;
            if (await SendAsync(write, current) is { } untranslated)
            {
                await RejectAsync(write, untranslated);
                return true;
            }
        }
        await RespondAsync(write, current);
        return true;
    }

    private bool NeedsSending(Write write, RouteSnapshot current) =>
        !write.WasSent || (ResultAtOpenVersion(write, current) is null && RetriesDivergence(write));

    // Such a write was committed only by some versions before the routes became exclusive, so the open one may lack it.
    private bool RetriesDivergence(Write write) =>
        write is { Begun: false, Key: { } key }
        && write.Results.Values.All(result => result is { Response: null, Outcome: not WriteOutcome.Unknown })
        && divergences.At(write.Request.Target).Any(divergence => divergence.Key == key.Key);

    private static WriteResult? ResultAtOpenVersion(Write write, RouteSnapshot current) =>
        current.Active is [var open]
        && write.Results.GetValueOrDefault(open.Version) is { Outcome: not WriteOutcome.Unsent } result
            ? result
            : null;

    /// <returns>The problem if the write cannot be translated; otherwise null.</returns>
    private async Task<GatewayProblem?> SendAsync(Write write, RouteSnapshot current)
    {
        Route route = current.Active.Single();
        if (write.Results.ContainsKey(route.Version) || !routes.TryEnter(route))
            return null;
        write.Entered(route);
        if (await translator.TranslateAsync(write, current, [route]) is { } problem)
            return problem;
        WriteResult result = await sender.SendAsync(write, route);
        write.Set(route.Version, result);
        return null;
    }

    private Task RespondAsync(Write write, RouteSnapshot current)
    {
        WriteResult[] decisive = ResultAtOpenVersion(write, current) is { } open ? [open] : [.. write.Results.Values];
        if (decisive.All(result => WriteVerdict.Has(result.Outcome)))
            return answer.AcknowledgeAsync(write, current);
        if (decisive is [{ Response: not null }])
            return answer.RefuseAsync(write, current);
        return write.Begun
            ? failure.FailAsync(write)
            : RejectAsync(write, ClientProblems.WriteUnconfirmed(write.Describe().Versions));
    }

    private Task RejectAsync(Write write, GatewayProblem problem)
    {
        if (write.Begun)
            divergences.Forget(write.Describe());
        return problem.WriteAsync(write.Request.Context.Response);
    }
}
