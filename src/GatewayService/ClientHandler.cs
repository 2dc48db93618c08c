using Microsoft.AspNetCore.Connections;
using VersionManager.Contracts.Control;
using VersionManager.GatewayService.Assets;
using VersionManager.GatewayService.Door;
using VersionManager.GatewayService.PassThrough;
using VersionManager.GatewayService.Problems;
using VersionManager.GatewayService.Reads;
using VersionManager.GatewayService.Routes;
using VersionManager.GatewayService.Voting;
using VersionManager.GatewayService.Writes;

namespace VersionManager.GatewayService;

/// <summary>Handles a client's request from the door to its answer.</summary>
internal sealed partial class ClientHandler(
    Admission door,
    AssetServer assets,
    PassThroughPolicy policy,
    PassThroughForwarder passThrough,
    ReadForwarder reads,
    WriteForwarder writes,
    Voter voter,
    DissentJudge judge,
    HoldOptions hold,
    TimeProvider time,
    ILogger<ClientHandler> logger
)
{
    /// <summary>Returns when the client has its answer, or has left.</summary>
    public async Task HandleAsync(HttpContext context)
    {
        try
        {
            RouteSnapshot? routes;
            RetryTimeout? retries = null;
            while ((routes = await door.WaitForVersionAsync(context)) is not null)
            {
                if (await assets.TryServeAsync(context, routes.ReadOrder[0]))
                    return;
                if (policy.Classify(context.Request, routes) is not { } kind)
                    break;
                if (await passThrough.TryForwardAsync(context, routes, kind))
                    return;
                if (routes.TryFallBack(context))
                    continue;
                retries ??= new RetryTimeout(hold.Longest, time);
                if (!await retries.PauseAsync(routes.Replaced, context.RequestAborted))
                {
                    await ClientProblems.NoVersion(hold.Settle).WriteAsync(context.Response);
                    return;
                }
            }
            ClientRequest? request = routes is null ? null : await door.AdmitAsync(context);
            if (request?.Routes.Voting is { } voting && await TryServeWithVotingAsync(request, voting))
                return;
            while (request is { Kind: RequestKind.Read } && !await reads.ForwardAsync(request))
                request = await door.AdmitAsync(context, request);
            if (request is { Kind: RequestKind.Write })
                await writes.ForwardAsync(request);
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // The client has left: nobody waits for an answer.
        }
        catch (BadHttpRequestException)
        {
            throw;
        }
        catch (ConnectionResetException)
        {
            // The client left while it sent a body.
        }
        catch (IOException e) when (!context.RequestAborted.IsCancellationRequested)
        {
            StateUnwritable(logger, e);
            await ClientProblems.StateUnwritable().WriteAsync(context.Response);
        }
    }

    private async Task<bool> TryServeWithVotingAsync(ClientRequest request, VotingSettings voting)
    {
        if (request.Kind == RequestKind.Read)
            return await voter.TryRespondAsync(request, voting);
        await judge.TrackAsync(() => writes.ForwardAsync(request));
        return true;
    }

    [LoggerMessage(5010, LogLevel.Error, "The gateway cannot write its own state")]
    private static partial void StateUnwritable(ILogger logger, Exception exception);
}
