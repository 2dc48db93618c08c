using System.Text.Json.Serialization;

namespace VersionManager.Contracts.Health;

/// <summary>How many responses with one status a version gave on a route.</summary>
/// <param name="Route">The method, and the path with placeholders: <c>GET /orders/{id}</c>.</param>
/// <param name="Status">The HTTP status, or <see cref="Broken"/>.</param>
/// <param name="Kind">What the gateway knew about the requests.</param>
/// <param name="Count">The number of responses.</param>
public sealed record RouteCount(string Route, int Status, UrlKind Kind, long Count)
{
    /// <summary>The status of a missing or broken response, or of a gRPC call that failed on the server.</summary>
    public const int Broken = 599;

    /// <summary>Stands for the name of a static file that changes with its content.</summary>
    public const string HashedFile = "{file}";

    /// <summary>Whether these are server errors of requests with a query, which the route's name does not show.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasQuery { get; init; }

    /// <summary>The sizes of the bodies that clients got with a status from 200 to 203; null if none was measured.</summary>
    public BodySizes? Bodies { get; init; }

    /// <summary>The first digit of the status. 101 and 304 are successes, so they have 2.</summary>
    [JsonIgnore]
    public int Class => Status is < 200 or 304 ? 2 : Math.Min(5, Status / 100);

    /// <summary>Whether the requests were neither health checks, nor failures of URLs that have never worked.</summary>
    [JsonIgnore]
    public bool IsFromClients => Kind == UrlKind.Known || (Kind != UrlKind.HealthCheck && Class < 4);

    /// <summary>What cumulative counters have gained since an earlier reading. One that was reset counts from zero.</summary>
    public static IReadOnlyList<RouteCount> Since(IReadOnlyList<RouteCount> now, IReadOnlyList<RouteCount> earlier)
    {
        ILookup<RouteCount, RouteCount> before = earlier.ToLookup(KeyOf);
        return
        [
            .. now.Select(row =>
                    before[KeyOf(row)].FirstOrDefault() is { } old && old.Count <= row.Count
                        ? row with
                        {
                            Count = row.Count - old.Count,
                            Bodies = row.Bodies?.Since(old.Bodies),
                        }
                        : row
                )
                .Where(row => row.Count > 0),
        ];

        static RouteCount KeyOf(RouteCount row) => row with { Count = 0, Bodies = null };
    }
}

/// <summary>What a gateway knows about a request before it has the response.</summary>
public enum UrlKind
{
    /// <summary>Its URL has not worked lately, so a failure may be the client's fault.</summary>
    Unknown,

    /// <summary>Its URL has worked in this version, or last worked in the one before.</summary>
    Known,

    /// <summary>Its URL has not worked lately, and has failed before.</summary>
    Failing,

    /// <summary>A load balancer or monitor sent it.</summary>
    HealthCheck,
}
