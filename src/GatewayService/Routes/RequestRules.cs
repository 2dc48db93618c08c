using Microsoft.AspNetCore.Http.Features;
using VersionManager.Contracts.Releases;
using VersionManager.GatewayService.Messages;

namespace VersionManager.GatewayService.Routes;

/// <summary>Tells reads from writes by a release's rules: the longest matching path decides.</summary>
internal sealed class RequestRules
{
    private readonly (GatewayRule Rule, RequestKind Kind)[] _rules;
    private readonly bool _areDefaults;

    public RequestRules(GatewayManifest gateway)
    {
        _areDefaults =
            gateway.Reads.SequenceEqual(GatewayManifest.DefaultReads)
            && gateway.Writes.SequenceEqual(GatewayManifest.DefaultWrites);
        _rules =
        [
            .. gateway
                .Reads.Select(rule => (rule, RequestKind.Read))
                .Concat(gateway.Writes.Select(rule => (rule, RequestKind.Write)))
                .OrderByDescending(entry => entry.rule.Path?.Length ?? 0),
        ];
    }

    /// <summary>Whether a method is registered as safe, which means read-only (RFC 9110, section 9.2.1).</summary>
    public static bool IsSafe(string method) =>
        method is "GET" or "HEAD" or "OPTIONS" or "TRACE" or "QUERY" or "PROPFIND" or "REPORT" or "SEARCH";

    /// <summary>The kind of a request. It is unknown if it depends on whether the application resolves dot segments.</summary>
    public RequestKind Classify(HttpRequest request)
    {
        // A WebSocket opens with GET in HTTP/1.1 and with CONNECT in HTTP/2.
        bool isWebSocket =
            HttpMethods.IsConnect(request.Method)
            && request.HttpContext.Features.Get<IHttpExtendedConnectFeature>() is { IsExtendedConnect: true };
        string method = isWebSocket ? HttpMethods.Get : request.Method;
        RequestKind kind = Classify(method, request.Path.Value ?? "/");
        if (_areDefaults)
            return kind;
        string unresolved = PathString.FromUriComponent(RequestCopy.TargetOf(request.HttpContext).Split('?')[0]).Value!;
        return Classify(method, unresolved) == kind ? kind : RequestKind.Unknown;
    }

    /// <summary>The kind of a request.</summary>
    /// <param name="method">The request's method.</param>
    /// <param name="path">The request's path, decoded and without its query.</param>
    public RequestKind Classify(string method, string path)
    {
        foreach ((GatewayRule rule, RequestKind kind) in _rules)
        {
            if (rule.Method == method && Covers(rule.Path, path))
                return kind;
        }
        // A release that lists its own rules accepts nothing else, except CORS preflights.
        bool isAccepted = _areDefaults ? !HttpMethods.IsConnect(method) : HttpMethods.IsOptions(method);
        return !isAccepted ? RequestKind.Unknown
            : IsSafe(method) ? RequestKind.Read
            : RequestKind.Write;
    }

    /// <summary>The methods that a rule has for <paramref name="path"/>, for an <c>Allow</c> header.</summary>
    public IEnumerable<string> Methods(string path) =>
        _rules
            .Where(entry => Covers(entry.Rule.Path, path))
            .Select(entry => entry.Rule.Method)
            .Distinct()
            .Order(StringComparer.Ordinal);

    private static bool Covers(string? outer, string path) =>
        outer is null or "/"
        || (path.StartsWith(outer, StringComparison.Ordinal) && (path.Length == outer.Length || path[outer.Length] == '/'));
}
