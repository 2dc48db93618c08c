using System.Net;
using System.Net.Http.Headers;

namespace VersionManager.GatewayService.Messages;

/// <summary>Recognizes responses that usually last until the client leaves, so that a drain need not wait for them.</summary>
internal static class EndlessResponse
{
    public static bool Matches(string method, HttpResponseMessage response)
    {
        if (response.StatusCode == HttpStatusCode.SwitchingProtocols || response.RequestMessage?.Method == HttpMethod.Connect)
            return true;
        if (!response.Content.Headers.NonValidated.TryGetValues("Content-Type", out HeaderStringValues values))
            return false;
        string type = values.ToString();

        // Events in response to a POST are one result in pieces, and its client cannot reconnect.
        // A unary gRPC call sends its headers with its result, so it counts as a request until then.
        return HttpMethods.IsGet(method) ? Is("text/event-stream") || Is("multipart/x-mixed-replace") : Is("application/grpc");

        bool Is(string prefix) => type.StartsWith(prefix, StringComparison.OrdinalIgnoreCase);
    }
}
