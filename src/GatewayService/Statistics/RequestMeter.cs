using System.Runtime.InteropServices;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Health;
using VersionManager.GatewayService.Messages;

namespace VersionManager.GatewayService.Statistics;

/// <summary>What the statistics need of a request. It can outlive the request.</summary>
internal readonly record struct MeteredRequest(string Method, string Path, int Hash, bool IsHealthCheck, bool HasQuery = false)
{
    public string? Host { get; private init; }

    public static MeteredRequest Of(HttpContext context)
    {
        string path = context.Request.Path.Value ?? "";
        return new(
            context.Request.Method,
            path,
            KnownUrls.HashOf(context),
            HealthChecks.Matches(context.Request, path),
            context.Request.QueryString.HasValue
        )
        {
            Host = context.Request.Headers.Host,
        };
    }
}

/// <summary>Counts the requests, statuses and latency of one version, for health gates.</summary>
internal sealed class RequestMeter(TimeProvider time, RouteCatalog catalog)
{
    // With more counters than this, further statuses are counted by their class.
    private const int ExactCounters = 1000;

    private readonly RequestCounters _counters = new();
    private readonly RequestCounters _background = new();
    private readonly Lock _gate = new();
    private readonly LinkedList<long> _waiting = [];
    private readonly Dictionary<Counter, ResponseCounters> _routes = [];
    private int _streams;
    private volatile string? _servedHost;

    public KnownUrls Urls { get; } = new();

    /// <summary>The URLs of the version that this one replaces.</summary>
    public KnownUrls? EarlierUrls { get; set; }

    /// <summary>Adds the statistics to a version's usage.</summary>
    public GatewayVersionUsage Describe(GatewayVersionUsage usage)
    {
        RequestStatistics background = _background.Read();
        return usage with
        {
            Requests = _counters.Read().Plus(background),
            Background = background,
            Streams = Volatile.Read(ref _streams),
            Waiting = ReadWaiting(),
            ServedHost = _servedHost,
            // Read after the errors, so that each of those is found among the routes.
            Routes = usage.Running ? ReadRoutes() : null,
        };
    }

    /// <summary>The ages of the requests without response headers, which reveal a version that hangs.</summary>
    private LatencyHistogram ReadWaiting()
    {
        long[] starts;
        lock (_gate)
            starts = [.. _waiting];
        return LatencyHistogram.Of(starts.Select(start => time.GetElapsedTime(start).TotalMilliseconds));
    }

    /// <summary>A response that broke after its headers is counted with its status, and again as broken.</summary>
    private List<RouteCount> ReadRoutes()
    {
        List<RouteCount> rows = [];
        lock (_gate)
        {
            foreach ((Counter counter, ResponseCounters responses) in _routes)
            {
                if (counter.Route.IsRemoved)
                    _routes.Remove(counter);
                else
                    rows.Add(
                        new(counter.Route.Name, counter.Status, counter.Kind, responses.Count)
                        {
                            HasQuery = counter.HasQuery,
                            Bodies = responses.ReadBodies(),
                        }
                    );
            }
        }
        return rows;
    }

    /// <summary>Starts measuring one attempt to send a request.</summary>
    public Measurement Start(MeteredRequest request)
    {
        var start = new LinkedListNode<long>(time.GetTimestamp());
        lock (_gate)
            _waiting.AddLast(start);
        return new Measurement(this, start, request);
    }

    // The node's own requests need a name that the application accepts. An address often leads to a default site.
    private void RememberHost(string? host)
    {
        if (
            host != _servedHost
            && host is [not '[', ..] and { Length: <= 255 }
            && (_servedHost is null || host.Any(char.IsAsciiLetter))
        )
            _servedHost = host;
    }

    private UrlKind KindOf(MeteredRequest request) =>
        request.IsHealthCheck ? UrlKind.HealthCheck
        : Urls.HasWorked(request.Hash) || EarlierUrls?.WorkedLast(request.Hash) == true ? UrlKind.Known
        : Urls.HasFailed(request.Hash) ? UrlKind.Failing
        : UrlKind.Unknown;

    private Counter CounterOf(MeteredRequest request, int status, UrlKind kind)
    {
        Urls.Record(request.Hash, works: status < StatusCodes.Status400BadRequest);
        return new(catalog.Find(request.Method, request.Path, status), status, kind, request.HasQuery && status >= 500);
    }

    private ResponseCounters? Stop(LinkedListNode<long> start, Counter? response)
    {
        bool isFirst;
        ResponseCounters? responses = null;
        lock (_gate)
        {
            isFirst = start.List is not null;
            if (isFirst)
                _waiting.Remove(start);
            if (response is { } counter)
            {
                if (_routes.Count >= ExactCounters && !_routes.ContainsKey(counter) && counter.Status != 304)
                    counter = counter with { Status = counter.Status / 100 * 100 };
                responses = CollectionsMarshal.GetValueRefOrAddDefault(_routes, counter, out _) ??= new();
                responses.Count++;
            }
        }
        bool isBackground =
            response is { Kind: UrlKind.HealthCheck, Status: < 500 } or { Kind: not UrlKind.Known, Status: >= 400 and < 500 };
        if (isFirst)
            (isBackground ? _background : _counters).Record(time.GetElapsedTime(start.Value), isError: false);
        return responses;
    }

    private readonly record struct Counter(NamedRoute Route, int Status, UrlKind Kind, bool HasQuery);

    /// <summary>One attempt. It counts as one request, and as at most one error, which may follow its headers.</summary>
    internal sealed class Measurement(RequestMeter meter, LinkedListNode<long> start, MeteredRequest request) : IDisposable
    {
        private readonly UrlKind _kind = meter.KindOf(request);
        private bool _hasFailed;
        private bool _isStream;

        /// <summary>Records the arrival of the response headers. Call it before the response's content is used.</summary>
        public void Responded(HttpResponseMessage response)
        {
            if (!_isStream && EndlessResponse.Matches(request.Method, response))
            {
                _isStream = true;
                Interlocked.Increment(ref meter._streams);
            }
            int status = Grpc.IsServerError(response) ? RouteCount.Broken : (int)response.StatusCode;
            ResponseCounters? responses = Record(status);
            if (status is >= 200 and < 300 && !request.IsHealthCheck)
                meter.RememberHost(request.Host);
            if (
                status is >= 200 and <= 203
                && request is { IsHealthCheck: false, Method: not ("HEAD" or "OPTIONS" or "CONNECT") }
            )
                responses?.MeasureBody(response);
        }

        /// <summary>Records a failure for which the version is responsible.</summary>
        public void Fail() => Record(RouteCount.Broken);

        /// <summary>Counts an abandoned request with the time that it has waited.</summary>
        public void Dispose()
        {
            if (_isStream)
                Interlocked.Decrement(ref meter._streams);
            if (start.List is not null)
                meter.Stop(start, null);
        }

        private ResponseCounters? Record(int status)
        {
            if (_hasFailed)
                return null;
            ResponseCounters? responses = meter.Stop(start, meter.CounterOf(request, status, _kind));
            _hasFailed = status >= StatusCodes.Status500InternalServerError;
            if (_hasFailed)
                meter._counters.RecordLateError();
            return responses;
        }
    }
}
