using System.Net;
using VersionManager.Contracts.Control;
using VersionManager.GatewayService.Door;
using VersionManager.GatewayService.Messages;
using VersionManager.GatewayService.Routes;
using VersionManager.GatewayService.Statistics;
using VersionManager.GatewayService.Translation;
using VersionManager.GatewayService.Upstream;

namespace VersionManager.GatewayService.Writes;

/// <summary>Sends a write to one version and returns its result.</summary>
internal sealed class WriteSender(UpstreamClient upstream, TranslatorClient translators, TimeProvider time)
{
    private const int MaxGrpcResponseBytes = 16 << 20;

    /// <summary>Ends within the version's time-out after the last byte was sent, whether or not the client is still
    /// there.</summary>
    public async Task<WriteResult> SendAsync(Write write, Route route)
    {
        using RequestMeter.Measurement measurement = route.Use.Meter.Start(MeteredRequest.Of(write.Request.Context));
        TranslationResult? translation = write.Translations.GetValueOrDefault(route.Version);
        if (translation is { Request: null })
        {
            measurement.Fail();
            return translation.Cannot is { } cannot
                ? new WriteResult(WriteOutcome.Rejected, null, "cannot be translated: " + cannot)
                : new WriteResult(WriteOutcome.Unsent, null, translation.Failure) { IsConnection = true };
        }
        TranslatedRequest? translated = translation?.Request;
        using var limited = new CancellationTokenSource(route.Timeout, time);
        using CancellationTokenRegistration cutOff = route.Use.CutOff.Register(limited.Cancel);
        void Progress() => limited.CancelAfter(route.Timeout);
        try
        {
            using HttpRequestMessage message = translated is not null
                ? TranslatorMessages.ToVersion(translated, route, write.Request.Context.Request, Progress)
                : Plain(write.Request, route, Progress);
            HttpResponseMessage response = await upstream.Invoker.SendAsync(message, limited.Token);
            measurement.Responded(response);
            int status = (int)response.StatusCode;
            var result = new WriteResult(WriteVerdict.FromStatus(message.Method.Method, status), status, null)
            {
                Response = response,
                Measurement = measurement,
            };
            if (Grpc.IsCall(write.Request.Context.Request))
                return await CompleteCallAsync(result, response, limited.Token);
            if (message.Version == HttpVersion.Version20 && message.Content is BufferedContent content)
                await CompleteUploadAsync(content, response, limited.Token);
            return translated is null
                ? result
                : result with
                {
                    Response = await BackAsync(translated, response, route.Use.CutOff),
                };
        }
        catch (OperationCanceledException) when (route.Use.CutOff.IsCancellationRequested)
        {
            return new WriteResult(WriteOutcome.Unknown, null, "was cut off by a cutover");
        }
        catch (Exception e) when (e is OperationCanceledException or HttpRequestException or IOException)
        {
            measurement.Fail();
            return Failure(e, route);
        }
    }

    private static WriteResult Failure(Exception cause, Route route) =>
        cause switch
        {
            OperationCanceledException => new(
                WriteOutcome.Unknown,
                null,
                $"did not respond within {route.Timeout.TotalSeconds:0.###} s"
            ),
            _ when UpstreamClient.IsInvalidResponse(cause) => new(WriteOutcome.Unknown, null, "sent an invalid response"),
            _ when UpstreamClient.IsUnsent(cause) => new(WriteOutcome.Unsent, null, "could not be reached")
            {
                IsConnection = true,
            },
            _ => new(WriteOutcome.Unknown, null, "broke the connection before it responded") { IsConnection = true },
        };

    /// <summary>The message for a version that speaks the client's interface.</summary>
    private static HttpRequestMessage Plain(ClientRequest request, Route route, Action progress)
    {
        HttpRequest original = request.Context.Request;
        var message = new HttpRequestMessage(HttpMethod.Parse(request.Method), RequestCopy.Address(route.Prefix, request.Target))
        {
            Version = route.UsesHttp2 || Grpc.IsCall(original) ? HttpVersion.Version20 : HttpVersion.Version11,
        };
        message.Content = RequestCopy.CopyHeaders(
            original,
            message,
            request.HasBody ? new BufferedContent(request.Body, progress) : null
        );
        return message;
    }

    /// <summary>A server that sends its status first must still get the whole body, even if its response is not used.</summary>
    private static async Task CompleteUploadAsync(
        BufferedContent content,
        HttpResponseMessage response,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await content.WaitForUploadAsync(cancellationToken);
        }
        catch
        {
            response.Dispose();
            throw;
        }
    }

    /// <summary>Buffers the response to a gRPC call, because its outcome is in the trailers.</summary>
    private static async Task<WriteResult> CompleteCallAsync(
        WriteResult result,
        HttpResponseMessage response,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await response.Content.LoadIntoBufferAsync(MaxGrpcResponseBytes, cancellationToken);
            if (Grpc.IsServerError(response))
                result.Measurement?.Fail();
            return Grpc.StatusOf(response) is var status and not "0"
                ? result with
                {
                    Outcome = WriteOutcome.Rejected,
                    Reason = $"returned gRPC status {status}",
                }
                : result;
        }
        catch
        {
            response.Dispose();
            throw;
        }
    }

    /// <summary>The answer in the client's interface. The write's outcome is known by now, and a failed translation does not
    /// change it.</summary>
    private async Task<HttpResponseMessage> BackAsync(
        TranslatedRequest request,
        HttpResponseMessage response,
        CancellationToken cutOff
    )
    {
        HttpStatusCode status = response.StatusCode;
        try
        {
            using var limited = new CancellationTokenSource(request.Steps[^1].Route.Timeout, time);
            using CancellationTokenRegistration registration = cutOff.Register(limited.Cancel);
            (HttpResponseMessage answer, string? cannot) = await translators.AnswerAsync(request, response, limited.Token);
            return cannot is null ? answer : Bare(status, cannot, answer);
        }
        catch (Exception e) when (e is OperationCanceledException or HttpRequestException or IOException)
        {
            return Bare(status, "the translator did not respond", response);
        }
    }

    private static HttpResponseMessage Bare(HttpStatusCode status, string cannot, HttpResponseMessage instead)
    {
        instead.Dispose();
        var bare = new HttpResponseMessage(status) { Content = new ByteArrayContent([]) };
        bare.Headers.TryAddWithoutValidation(GatewayHeaders.CannotTranslate, cannot);
        return bare;
    }
}
