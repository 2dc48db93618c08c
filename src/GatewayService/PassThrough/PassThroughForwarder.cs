using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using VersionManager.Contracts.Control;
using VersionManager.GatewayService.Door;
using VersionManager.GatewayService.Journaling;
using VersionManager.GatewayService.Problems;
using VersionManager.GatewayService.Routes;
using VersionManager.GatewayService.Statistics;
using VersionManager.GatewayService.Upstream;
using Yarp.ReverseProxy.Forwarder;

namespace VersionManager.GatewayService.PassThrough;

/// <summary>Streams a request to one version and its response back, with no buffering, timeout or fallback.</summary>
internal sealed class PassThroughForwarder(
    LiveRoutes routes,
    UnreplicatedWrites unreplicated,
    VersionMemory memory,
    UpstreamForwarder forwarder,
    WriteJournal journal
)
{
    /// <summary>Makes one attempt.</summary>
    /// <returns>False if nothing reached the application and the body is unread, so that the request can be sent again.</returns>
    public Task<bool> TryForwardAsync(HttpContext context, RouteSnapshot current, RequestKind kind) =>
        kind == RequestKind.Write && current.FansOut
            ? TrySendUnreplicatedAsync(context, current.ReadOrder[0])
            : TrySendAsync(context, current.ReadOrder[0], kind);

    private async Task<bool> TrySendUnreplicatedAsync(HttpContext context, Route route)
    {
        if (!unreplicated.TryBegin(route.Version))
            return false;
        try
        {
            // Any message of a stream may acknowledge a write, so absent versions are marked stale beforehand.
            if (!routes.TryAcknowledge(new HashSet<Version> { route.Version }, out bool marked))
                return false;
            if (marked)
                await memory.SaveAsync();
            using CancellationTokenRegistration cutOff = unreplicated.CutOff.Register(context.Abort);
            return await TrySendAsync(context, route, RequestKind.Write);
        }
        finally
        {
            unreplicated.End();
        }
    }

    private async Task<bool> TrySendAsync(HttpContext context, Route route, RequestKind kind)
    {
        if (!routes.TryEnter(route))
            return false;
        ForwarderError error = ForwarderError.Request;
        WriteCapture? capture = journal.IsOn ? StreamedWrite.TryBegin(journal, context, route, kind) : null;
        try
        {
            context.Features.Get<IHttpMinRequestBodyDataRateFeature>()?.MinDataRate = null;
            using RequestMeter.Measurement measurement = route.Use.Meter.Start(MeteredRequest.Of(context));
            error = await forwarder.SendAsync(
                context,
                route.Prefix,
                new VerbatimTransformer(route.Name) { Measurement = measurement },
                route.UsesHttp2,
                route.Use.CutOff
            );
            if (UpstreamForwarder.IsVersionFault(error, context))
                measurement.Fail();
        }
        finally
        {
            if (capture is not null)
                StreamedWrite.Finish(capture, context, route, error);
            route.Use.End(kind, ClientRequest.AddressOf(context));
        }
        if (error == ForwarderError.None || context.Response.HasStarted || context.RequestAborted.IsCancellationRequested)
            return true;
        Exception? cause = context.GetForwarderErrorFeature()?.Exception;
        context.Response.Clear();
        if (error == ForwarderError.Request && UpstreamClient.IsUnsent(cause))
            return false;
        if (
            error is ForwarderError.RequestCreation or ForwarderError.RequestBodyClient
            || cause?.InnerException is BadHttpRequestException
        )
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
        else
            await Describe(route, kind, error, cause).WriteAsync(context.Response);
        return true;
    }

    private static GatewayProblem Describe(Route route, RequestKind kind, ForwarderError error, Exception? cause)
    {
        string reason =
            error is ForwarderError.RequestCanceled or ForwarderError.RequestBodyCanceled ? "was cut off by a cutover"
            : UpstreamClient.IsInvalidResponse(cause) ? "sent an invalid response"
            : "broke the connection";
        VersionWrite[] outcome = [new(route.Version, WriteOutcome.Unknown, null, reason)];
        return kind == RequestKind.Read
            ? ClientProblems.ReadFailed(late: false, outcome)
            : ClientProblems.WriteUnconfirmed(outcome) with
            {
                Status = StatusCodes.Status502BadGateway,
            };
    }
}
