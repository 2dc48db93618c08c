using System.Net.Sockets;
using VersionManager.Contracts.Control;
using VersionManager.GatewayService.Divergences;
using VersionManager.GatewayService.Idempotency;
using VersionManager.GatewayService.Messages;
using VersionManager.GatewayService.Problems;
using VersionManager.GatewayService.Routes;

namespace VersionManager.GatewayService.Writes;

/// <summary>Ends a write on which all versions agree: saves the result, and gives the client a version's answer.</summary>
internal sealed class WriteAnswer(IdempotencyStore keys, DivergenceLog divergences, ResponseRecorder recorder)
{
    /// <summary>Acknowledges a write that every version has, with the newest version's answer.</summary>
    public async Task AcknowledgeAsync(Write write, RouteSnapshot routes)
    {
        if (write.Begun)
            divergences.Forget(write.Describe());
        await EndOlderAsync(write);
        // A version that committed is preferred to one that had nothing to delete, and a running version to a draining one.
        Version newest =
            write.Results.Count == 1
                ? write.Results.First().Key
                : write
                    .Results.Where(result => WriteVerdict.Has(result.Value.Outcome))
                    .OrderBy(result => routes.Hides(result.Key) || write.Request.Routes.Hides(result.Key))
                    .ThenBy(result => result.Value.Outcome)
                    .ThenByDescending(result => routes.IsActive(result.Key))
                    .ThenByDescending(result => result.Key)
                    .First()
                    .Key;
        WriteResult result = write.Results[newest];
        if (result.Response is null)
        {
            KeptAnswer kept = result.Kept ?? new KeptAnswer(newest, result.Status ?? StatusCodes.Status200OK, [], null);
            await recorder.StoreAsync(write, kept);
            write.EndTurn();
            await kept.ReplayAsync(write.Request.Context);
            return;
        }
        await SendAsync(write, newest, result.Response, record: write.Key is not null);
    }

    /// <summary>Refuses a write that no version has, and each said why, with the newest version's answer.</summary>
    public async Task RefuseAsync(Write write, RouteSnapshot routes)
    {
        if (write.Begun)
            divergences.Forget(write.Describe());
        Version newest = write
            .Results.Where(result => result.Value.Response is not null)
            .MaxBy(result => (!routes.Hides(result.Key), routes.IsActive(result.Key), result.Key))
            .Key;
        await SendAsync(write, newest, write.Results[newest].Response!, record: false);
    }

    /// <summary>Ends the divergences that this write resolves.</summary>
    private async Task EndOlderAsync(Write write)
    {
        IReadOnlyList<DivergenceInfo> ended = divergences.End(divergence =>
            write.Key is { } key && divergence.Key == key.Key ? DivergenceEnd.Retried
            : write.Request.IsIdempotent && divergence.Target == write.Request.Target ? DivergenceEnd.Superseded
            : null
        );
        // A later retry of a superseded write follows this write at every version: it must also reach the versions that had it
        // before.
        foreach (DivergenceInfo divergence in ended.Where(divergence => divergence.End == DivergenceEnd.Superseded))
        {
            if (divergence.Key is { } superseded && keys.Find(superseded) is { Answer: null } record)
                await keys.PutAsync(record with { Done = [] });
        }
    }

    private async Task SendAsync(Write write, Version version, HttpResponseMessage response, bool record)
    {
        HttpContext context = write.Request.Context;
        // On disk before the client is told, so that a retry finds it.
        if (record)
            await recorder.StoreAsync(write, KeptAnswer.HeadOf(version, response));
        write.EndTurn();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource([
            record ? CancellationToken.None : write.Request.Aborted,
            .. write.CutOffs,
        ]);
        try
        {
            if (record)
                await recorder.SendAsync(write, version, response, stop.Token);
            else
                await ResponseCopy.SendAsync(version, response, context, stop.Token);
        }
        catch (OperationCanceledException)
            when (!context.Response.HasStarted && write.CutOffs.Any(cutOff => cutOff.IsCancellationRequested))
        {
            // Many clients would repeat the write if the connection closed without a response.
            context.Response.Clear();
            await ClientProblems.WriteUnconfirmed(write.Describe().Versions).WriteAsync(context.Response);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or OperationCanceledException)
        {
            if (
                e is HttpIOException or { InnerException: SocketException }
                && !write.Request.Aborted.IsCancellationRequested
                && !stop.IsCancellationRequested
            )
                write.Results[version].Measurement?.Fail();
            // One side has left. A client with a part of an answer must see that it is incomplete.
            write.IsResponseBroken = true;
            context.Abort();
        }
    }
}
