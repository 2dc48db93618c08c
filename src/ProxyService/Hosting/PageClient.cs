using System.Net;
using VersionManager.Contracts.Health;

namespace VersionManager.ProxyService.Hosting;

/// <summary>A GET request of the node itself to a guest.</summary>
/// <param name="Port">The guest's TCP port.</param>
/// <param name="IsHttp2">Whether that port speaks HTTP/2 without TLS.</param>
/// <param name="Host">The <c>Host</c> header.</param>
/// <param name="Target">The path and query.</param>
/// <param name="IsHttps">Whether it claims to have come through HTTPS.</param>
internal sealed record PageRequest(int Port, bool IsHttp2, string Host = "localhost", string Target = "/", bool IsHttps = false)
{
    public string Path => Target.Split('?')[0];
}

/// <summary>The status of a response, and where it redirects to.</summary>
internal sealed record PageResponse(int Status, Uri? Location = null)
{
    /// <summary>The connection failed, or the response was late or not HTTP.</summary>
    public static PageResponse None { get; } = new(RouteCount.Broken);
}

/// <summary>Sends the node's own requests. It follows no redirect, and reads no body.</summary>
internal static class PageClient
{
    private static readonly HttpMessageInvoker Invoker = new(
        new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ActivityHeadersPropagator = null,
            // An idle connection would block a server that has one thread.
            PooledConnectionLifetime = TimeSpan.Zero,
        }
    );

    public static async Task<PageResponse> GetAsync(string address, PageRequest page, TimeSpan timeout)
    {
        if (!page.Target.StartsWith('/') || !Uri.TryCreate($"http://{address}:{page.Port}{page.Target}", default, out Uri? url))
            return PageResponse.None;
        using var request = new HttpRequestMessage(HttpMethod.Get, url)
        {
            Version = page.IsHttp2 ? HttpVersion.Version20 : HttpVersion.Version11,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        request.Headers.TryAddWithoutValidation("Host", page.Host);
        request.Headers.TryAddWithoutValidation("User-Agent", "VersionManager-HealthCheck");
        request.Headers.TryAddWithoutValidation("Accept", "*/*");
        if (page.IsHttps)
            request.Headers.TryAddWithoutValidation("X-Forwarded-Proto", "https");
        using var late = new CancellationTokenSource(timeout);
        try
        {
            using HttpResponseMessage response = await Invoker.SendAsync(request, late.Token);
            return new(Math.Min((int)response.StatusCode, RouteCount.Broken), response.Headers.Location);
        }
        catch (Exception error) when (error is HttpRequestException or IOException or OperationCanceledException)
        {
            return PageResponse.None;
        }
    }
}
