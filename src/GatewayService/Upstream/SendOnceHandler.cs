namespace VersionManager.GatewayService.Upstream;

/// <summary>
/// Sends an HTTP/1.1 request at most once. On its own, the HTTP client repeats a request without content up to three times if
/// the server closes the connection without a response.
/// </summary>
internal sealed class SendOnceHandler(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        Delivery delivery = Delivery.Begin();
        while (true)
        {
            try
            {
                HttpResponseMessage response = await base.SendAsync(request, cancellationToken);
                delivery.Connection?.MarkActive();
                return response;
            }
            catch (HttpRequestException) when (delivery is { Connection: null, FoundExpiredConnection: true })
            {
                delivery.FoundExpiredConnection = false;
            }
            catch (HttpRequestException e)
                when (delivery.Connection is not null && e.HttpRequestError == HttpRequestError.ConnectionError)
            {
                // Only the HTTP client's second attempt failed to connect, so the request must not count as unsent.
                throw new HttpRequestException(HttpRequestError.ResponseEnded, "The server closed the connection.", e);
            }
        }
    }
}
