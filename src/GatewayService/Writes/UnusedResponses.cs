using System.Net;

namespace VersionManager.GatewayService.Writes;

/// <summary>
/// Reads the HTTP/2 responses that the client did not get to their end. Disposing of one earlier resets its stream, and the
/// server then drops the part of the request that it has not read yet.
/// </summary>
internal static class UnusedResponses
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public static async Task DrainAsync(Write write, TimeProvider time)
    {
        HttpResponseMessage[] responses =
        [
            .. write.Results.Values.Select(result => result.Response).OfType<HttpResponseMessage>().Where(IsHttp2),
        ];
        if (responses.Length == 0)
            return;
        write.ReleasePath();
        using var timeout = new CancellationTokenSource(Timeout, time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource([timeout.Token, .. write.CutOffs]);
        await Task.WhenAll(responses.Select(response => DrainAsync(response, stop.Token)));
    }

    private static bool IsHttp2(HttpResponseMessage response) => response.Version == HttpVersion.Version20;

    private static async Task DrainAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        try
        {
            Stream body = await response.Content.ReadAsStreamAsync(cancellationToken);
            await body.CopyToAsync(Stream.Null, cancellationToken);
        }
        catch (Exception e)
            when (e is HttpRequestException or IOException or OperationCanceledException or ObjectDisposedException)
        {
            // The status has decided the write's outcome.
        }
    }
}
