using Microsoft.AspNetCore.Http.Features;
using VersionManager.GatewayService.Messages;

namespace VersionManager.GatewayService.Upstream;

/// <summary>
/// Ends a gRPC response that has lost its server with UNAVAILABLE, on which clients reconnect. YARP would reset the stream,
/// which they report as CANCELLED.
/// </summary>
internal sealed class GrpcStreamReset(HttpContext context, IHttpResetFeature stream) : IHttpResetFeature
{
    public static void Install(HttpContext context)
    {
        if (context.Features.Get<IHttpResetFeature>() is { } stream and not GrpcStreamReset)
            context.Features.Set<IHttpResetFeature>(new GrpcStreamReset(context, stream));
    }

    public void Reset(int errorCode) => End(context.GetForwarderErrorFeature()?.Exception);

    /// <summary>Ends the response. A reset that the application sent itself is passed on.</summary>
    public void End(Exception? cause)
    {
        if (cause is HttpProtocolException { ErrorCode: > 0 } reset)
            stream.Reset((int)reset.ErrorCode);
        else
            Grpc.Fail(context.Response, StatusCodes.Status502BadGateway, "The connection to the application was closed.");
    }
}
