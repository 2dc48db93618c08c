using Microsoft.AspNetCore.Http.Features;
using VersionManager.Contracts.Control;
using VersionManager.GatewayService.Journaling;
using VersionManager.GatewayService.Messages;
using VersionManager.GatewayService.Routes;
using VersionManager.GatewayService.Upstream;
using VersionManager.GatewayService.Writes;
using Yarp.ReverseProxy.Forwarder;

namespace VersionManager.GatewayService.PassThrough;

/// <summary>Journals a write that is streamed to one version.</summary>
internal static class StreamedWrite
{
    /// <summary>Starts the capture; null if the release's rules make the request a read.</summary>
    public static WriteCapture? TryBegin(WriteJournal journal, HttpContext context, Route route, RequestKind kind)
    {
        RequestKind declared = route.Rules.Classify(context.Request);
        if ((declared == RequestKind.Unknown ? kind : declared) != RequestKind.Write)
            return null;
        WriteCapture capture = journal.Begin(context, route.Version);
        capture.TapRequest();
        capture.TapResponse();
        return capture;
    }

    public static void Finish(WriteCapture capture, HttpContext context, Route route, ForwarderError error)
    {
        int? status = context.Response.Headers.ContainsKey(GatewayHeaders.Version) ? context.Response.StatusCode : null;
        bool isUnsent =
            error == ForwarderError.RequestCreation
            || (error == ForwarderError.Request && UpstreamClient.IsUnsent(context.GetForwarderErrorFeature()?.Exception));
        WriteOutcome outcome = status switch
        {
            null => isUnsent ? WriteOutcome.Unsent : WriteOutcome.Unknown,
            StatusCodes.Status200OK when Grpc.IsCall(context.Request) => OutcomeOfCall(context),
            _ => WriteVerdict.FromStatus(context.Request.Method, status.Value),
        };
        capture.Finish([new VersionWrite(route.Version, outcome, status, null)], null, error != ForwarderError.None);
    }

    // A call that fails after its headers may have acknowledged some messages.
    private static WriteOutcome OutcomeOfCall(HttpContext context) =>
        (string?)context.Response.Headers["grpc-status"] is { } immediate
            ? immediate == "0"
                ? WriteOutcome.Committed
                : WriteOutcome.Rejected
            : context.Features.Get<IHttpResponseTrailersFeature>()?.Trailers["grpc-status"].ToString() == "0"
                ? WriteOutcome.Committed
                : WriteOutcome.Unknown;
}
