using System.Buffers;
using System.Net;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Net.Http.Headers;
using VersionManager.GatewayService.Messages;
using VersionManager.GatewayService.Statistics;
using Yarp.ReverseProxy.Forwarder;

namespace VersionManager.GatewayService.Upstream;

/// <summary>Makes YARP forward messages unchanged. Its default rewrites the host and path and drops some headers.</summary>
/// <param name="version">The value of <c>VM-Version</c>; null to add none.</param>
/// <param name="body">The request's body if it has been buffered.</param>
internal class VerbatimTransformer(string? version = null, BufferedBody? body = null) : HttpTransformer
{
    private static readonly SearchValues<string> ReservedUpgrades = SearchValues.Create(
        ["websocket", "SPDY/", "h2", "HTTP/", "TLS/"],
        StringComparison.OrdinalIgnoreCase
    );

    /// <summary>Receives the outcome; null if the request does not go to a version.</summary>
    public RequestMeter.Measurement? Measurement { get; init; }

    public override ValueTask TransformRequestAsync(
        HttpContext httpContext,
        HttpRequestMessage proxyRequest,
        string destinationPrefix,
        CancellationToken cancellationToken
    )
    {
        HttpRequest request = httpContext.Request;
        proxyRequest.RequestUri = RequestCopy.Address(destinationPrefix, RequestCopy.TargetOf(httpContext));
        HttpContent? content = RequestCopy.CopyHeaders(request, proxyRequest, ChooseContent(request, proxyRequest));
        if (content != proxyRequest.Content)
            proxyRequest.Options.Set(UpstreamClient.ReplacementContent, content);
        if (IsCustomUpgrade(request) && proxyRequest.Version == HttpVersion.Version11)
        {
            proxyRequest.Headers.TryAddWithoutValidation(HeaderNames.Connection, HeaderNames.Upgrade);
            proxyRequest.Headers.TryAddWithoutValidation(HeaderNames.Upgrade, request.Headers.Upgrade.ToString());
        }
        return default;
    }

    public override ValueTask<bool> TransformResponseAsync(
        HttpContext httpContext,
        HttpResponseMessage? proxyResponse,
        CancellationToken cancellationToken
    )
    {
        if (proxyResponse is null)
            return new(false);
        Measurement?.Responded(proxyResponse);
        IHeaderDictionary headers = httpContext.Response.Headers;
        ResponseCopy.CopyHeaders(proxyResponse, headers);
        if (version is not null)
            headers[GatewayHeaders.Version] = version;
        bool isTunnel =
            proxyResponse.StatusCode == HttpStatusCode.SwitchingProtocols
            || proxyResponse.RequestMessage?.Method == HttpMethod.Connect;
        if (!isTunnel && ResponseCopy.IsStream(proxyResponse, httpContext))
            return BeginStreamAsync(httpContext, proxyResponse, cancellationToken);
        return new(true);
    }

    public override ValueTask TransformResponseTrailersAsync(
        HttpContext httpContext,
        HttpResponseMessage proxyResponse,
        CancellationToken cancellationToken
    )
    {
        if (Grpc.IsServerError(proxyResponse))
            Measurement?.Fail();
        ResponseCopy.CopyTrailers(proxyResponse, httpContext);
        return default;
    }

    // YARP's content is needed where the upload runs concurrently with the response. It never flushes HTTP/1.1 bodies.
    private HttpContent? ChooseContent(HttpRequest request, HttpRequestMessage message) =>
        message.Content is null ? null
        : body is not null ? new BufferedContent(body, static () => { })
        : message.Version == HttpVersion.Version20 || ExpectsContinue(request) ? message.Content
        : new StreamedContent(request.BodyReader);

    private static bool ExpectsContinue(HttpRequest request) =>
        request.Headers.Expect.ToString().Contains("100-continue", StringComparison.OrdinalIgnoreCase);

    // YARP handles WebSocket and SPDY. A tunnel that carries HTTP would take later requests past the gateway.
    private static bool IsCustomUpgrade(HttpRequest request) =>
        request.Headers.Upgrade is [{ } protocol]
        && request.HttpContext.Features.Get<IHttpUpgradeFeature>() is { IsUpgradableRequest: true }
        && !protocol.AsSpan().ContainsAny(ReservedUpgrades);

    private async ValueTask<bool> BeginStreamAsync(
        HttpContext context,
        HttpResponseMessage response,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await ResponseCopy.BeginStreamAsync(response, context, cancellationToken);
            return true;
        }
        catch (Exception e) when (e is IOException or OperationCanceledException && context.Response.HasStarted)
        {
            if (e is IOException && !cancellationToken.IsCancellationRequested)
                Measurement?.Fail();
            if (context.Features.Get<IHttpResetFeature>() is GrpcStreamReset grpc)
                grpc.End(e);
            else
                context.Abort();
            return false;
        }
    }
}
