using VersionManager.GatewayService.Door;
using VersionManager.GatewayService.Routes;
using VersionManager.GatewayService.Statistics;
using VersionManager.GatewayService.Upstream;
using Yarp.ReverseProxy.Forwarder;

namespace VersionManager.GatewayService.Reads;

/// <summary>Asks one version for a client that speaks its interface.</summary>
internal sealed class PlainReader(UpstreamForwarder forwarder, TimeProvider time)
{
    /// <summary>Returns when the client has the answer, or the version has given none that reaches the client.</summary>
    public async Task<ReadAttempt> AskAsync(ClientRequest request, Route route, PassedAnswers passed)
    {
        HttpContext context = request.Context;
        using var firstByte = new CancellationTokenSource(route.Timeout, time);
        using RequestMeter.Measurement measurement = route.Use.Meter.Start(MeteredRequest.Of(context));
        var transformer = new ReadTransformer(route, request.Body, passed, firstByte) { Measurement = measurement };
        ForwarderError error = await forwarder.SendAsync(context, route.Prefix, transformer, route.UsesHttp2, firstByte.Token);
        if (firstByte.IsCancellationRequested || UpstreamForwarder.IsVersionFault(error, context))
            measurement.Fail();
        if (transformer.Withheld is { } withheld)
            return withheld;
        // If an answer broke before a byte reached the client, the version can be asked again.
        if (error == ForwarderError.None || context.Response.HasStarted)
            return new ReadAttempt(route.Version, ReadEnd.Answered, null);
        if (firstByte.IsCancellationRequested)
            return new ReadAttempt(route.Version, ReadEnd.TimedOut, null);
        Exception? exception = context.Features.Get<IForwarderErrorFeature>()?.Exception;
        if (UpstreamClient.IsInvalidResponse(exception) || exception is InvalidOperationException)
            return new ReadAttempt(route.Version, ReadEnd.Failed, null) { Reason = "sent an invalid response" };
        return new ReadAttempt(route.Version, UpstreamClient.IsUnsent(exception) ? ReadEnd.Unsent : ReadEnd.Broken, null);
    }
}
