using System.Buffers;

namespace VersionManager.GatewayService.Statistics;

/// <summary>Recognizes the requests of load balancers and monitors, which do not show that a release works.</summary>
internal static class HealthChecks
{
    private static readonly SearchValues<string> Agents = SearchValues.Create(
        [
            "HealthCheck",
            "Health Check",
            "Health-Check",
            "HealthProbe",
            "Health Probe",
            "kube-probe",
            "GoogleHC",
            "Envoy/HC",
            "Load Balancer Agent",
            "Traffic-Manager",
            "Traffic Manager",
            "Blackbox",
            "Prometheus/",
            "check_http",
            "KeepAliveClient",
            "UptimeRobot",
            "Uptime-Kuma",
            "Pingdom",
            "HAProxy",
        ],
        StringComparison.OrdinalIgnoreCase
    );

    public static bool Matches(HttpRequest request, string path)
    {
        if (request.Method is not ("GET" or "HEAD" or "OPTIONS"))
            return path.StartsWith("/grpc.health.", StringComparison.Ordinal);
        if (IsUsualPath(path.AsSpan().TrimEnd('/')))
            return true;

        IHeaderDictionary headers = request.Headers;
        // Caddy and Traefik have the agent of every Go program.
        if ((string?)headers.UserAgent is { } agent)
            return agent.AsSpan().ContainsAny(Agents)
                || (path is "/ping" or "/status" && agent.StartsWith("Go-http-client/", StringComparison.Ordinal));

        // HAProxy sends no header but those configured, and a configured host rarely has a port.
        return (HttpProtocol.IsHttp10(request.Protocol) || headers.Connection == "close")
            && headers.Accept.Count + headers.AcceptEncoding.Count + headers.Cookie.Count + headers.Authorization.Count == 0
            && !headers.Host.ToString().Contains(':', StringComparison.Ordinal)
            && !headers["X-Forwarded-For"].ToString().Contains(',', StringComparison.Ordinal);
    }

    private static bool IsUsualPath(ReadOnlySpan<char> path) =>
        path is "/up" or "/ready" or "/alive"
        || path.StartsWith("/actuator/health")
        || path is "/health/live" or "/health/ready"
        || path[(path.LastIndexOf('/') + 1)..]
            is "health"
                or "_health"
                or "healthz"
                or "healthcheck"
                or "health_check"
                or "health-check"
                or "livez"
                or "readyz";
}
