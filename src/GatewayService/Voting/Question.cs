using System.Net;
using Microsoft.Net.Http.Headers;
using VersionManager.Contracts.Comparisons;
using VersionManager.GatewayService.Comparison.Responses;
using VersionManager.GatewayService.Door;
using VersionManager.GatewayService.Identifiers;
using VersionManager.GatewayService.Messages;
using VersionManager.GatewayService.Routes;
using VersionManager.GatewayService.Statistics;

namespace VersionManager.GatewayService.Voting;

/// <summary>A read that is put to the vote. It outlives the client's request, because a slow version is still checked.</summary>
internal sealed class Question
{
    private const int MaxBodyBytes = 64 << 10;

    // Each version stores its own timestamp of a write, so those of the last year may differ slightly.
    private static readonly TimeSpan TimestampAge = TimeSpan.FromDays(365);

    private readonly HttpRequest _request = new DefaultHttpContext().Request;
    private readonly BufferedBody? _body;
    private readonly ComparisonScope _scope;

    public Question(ClientRequest request, IReadOnlyList<IgnoreRule> rules, DateTimeOffset now)
    {
        (_request.Method, Client) = (request.Method, request.Client);
        foreach (var header in request.Context.Request.Headers)
            _request.Headers[header.Key] = header.Value;
        // A cached copy came from one version, and the others need not accept its validators.
        _request.Headers.Remove(HeaderNames.IfNoneMatch);
        _request.Headers.Remove(HeaderNames.IfModifiedSince);
        byte[] body = new byte[request.Body.Length];
        using (Stream source = request.Body.OpenRead())
            source.ReadExactly(body);
        _body = request.HasBody ? new BufferedBody(body, null, body.Length, null) : null;
        string template = RouteName.Template(request.Path);
        Metered = MeteredRequest.Of(request.Context);
        RouteText = $"{request.Method} {template}";
        IgnoreRule[] ignored =
        [
            .. rules.Where(rule => rule.AppliesTo(request.Method, request.Path) || rule.AppliesTo(request.Method, template)),
        ];
        _scope = new ComparisonScope(now - TimestampAge)
        {
            Target = request.Target,
            RequestBody = body,
            IsVote = true,
            Ignores = field => ignored.Any(rule => rule.Covers(field)),
        };
    }

    /// <summary>The method, and the path without ids.</summary>
    public string RouteText { get; }

    public IPAddress? Client { get; }

    public MeteredRequest Metered { get; }

    /// <summary>Whether all versions can be asked the same, and can be expected to give a whole response.</summary>
    public static bool CanAsk(ClientRequest request) =>
        request.Body.Length <= MaxBodyBytes
        && !HttpMethods.IsConnect(request.Method)
        && !(request.Interface is not null && request.Routes.HasTranslator)
        && !Grpc.IsCall(request.Context.Request)
        && request.Context.Request.Headers is { Upgrade.Count: 0, IfMatch.Count: 0, IfRange.Count: 0, IfUnmodifiedSince.Count: 0 }
        && !request.Context.Request.Headers.Accept.ToString().Contains("text/event-stream", StringComparison.OrdinalIgnoreCase);

    public HttpRequestMessage MessageTo(Route route)
    {
        var message = new HttpRequestMessage(HttpMethod.Parse(_request.Method), RequestCopy.Address(route.Prefix, _scope.Target))
        {
            Version = route.UsesHttp2 ? HttpVersion.Version20 : HttpVersion.Version11,
        };
        lock (_request)
            message.Content = RequestCopy.CopyHeaders(
                _request,
                message,
                _body is null ? null : new BufferedContent(_body, () => { })
            );
        return message;
    }

    /// <summary>Whether two versions responded the same.</summary>
    public bool Agree(Ballot left, Ballot right) => Compare(left, right) is { IsComplete: true, Differences.Count: 0 };

    /// <summary>The first field in which two responses differ; null if none is known to.</summary>
    /// <remarks>A place in a page is named by its content, which events must not have.</remarks>
    public string? Difference(Ballot left, Ballot right)
    {
        string? field = Compare(left, right)?.Differences.FirstOrDefault()?.Field;
        return field?.StartsWith(PageComparison.Prefix, StringComparison.Ordinal) == true ? "body" : field;
    }

    private ResponseComparison? Compare(Ballot left, Ballot right) =>
        (left.Response, right.Response) is ({ } a, { } b) ? ResponseComparison.Of(a, b, _scope) : null;
}
