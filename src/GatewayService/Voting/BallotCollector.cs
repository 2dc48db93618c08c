using System.Buffers;
using VersionManager.GatewayService.Comparison.Responses;
using VersionManager.GatewayService.Routes;
using VersionManager.GatewayService.Statistics;
using VersionManager.GatewayService.Upstream;

namespace VersionManager.GatewayService.Voting;

/// <summary>Asks one version, and buffers its response.</summary>
internal sealed class BallotCollector(LiveRoutes routes, UpstreamClient upstream, TimeProvider time)
{
    private const int ChunkBytes = 4096;

    /// <summary>A body that takes longer is a stream.</summary>
    public TimeSpan BodyTimeout { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>Ends within the version's timeout and <see cref="BodyTimeout"/>. It does not fail.</summary>
    public async Task<Ballot> AskAsync(Question question, Route route, CancellationToken cancellationToken)
    {
        if (!routes.TryEnter(route))
            return new Ballot(route);
        using RequestMeter.Measurement measurement = route.Use.Meter.Start(question.Metered);
        using var late = new CancellationTokenSource(route.Timeout, time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(late.Token, route.Use.CutOff, cancellationToken);
        bool hasHeaders = false;
        try
        {
            using HttpRequestMessage message = question.MessageTo(route);
            using HttpResponseMessage response = await upstream.Invoker.SendAsync(message, stop.Token);
            measurement.Responded(response);
            hasHeaders = true;
            late.CancelAfter(BodyTimeout);
            bool isTooLarge =
                response.Content.Headers.ContentLength > ResponseSnapshot.MaxBodyBytes && message.Method != HttpMethod.Head;
            return !isTooLarge && await ReadAsync(response, stop.Token) is { } body
                ? new Ballot(route, ResponseSnapshot.Of(response, body))
                : new Ballot(route, IsUnbuffered: true);
        }
        catch (OperationCanceledException) when (hasHeaders || !late.IsCancellationRequested)
        {
            return new Ballot(route, IsUnbuffered: hasHeaders);
        }
        catch (Exception e)
            when (e is OperationCanceledException or HttpRequestException or IOException or ObjectDisposedException)
        {
            measurement.Fail();
            return new Ballot(route);
        }
        finally
        {
            route.Use.End(RequestKind.Read, question.Client);
        }
    }

    private static async Task<ReadOnlyMemory<byte>?> ReadAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        Stream stream = await response.Content.ReadAsStreamAsync(cancellationToken);
        var body = new ArrayBufferWriter<byte>();
        for (int read; (read = await stream.ReadAsync(body.GetMemory(ChunkBytes), cancellationToken)) > 0; )
        {
            body.Advance(read);
            if (body.WrittenCount > ResponseSnapshot.MaxBodyBytes)
                return null;
        }
        return body.WrittenMemory;
    }
}
