using System.Net;
using Microsoft.Extensions.Time.Testing;
using VersionManager.Contracts.Control;
using VersionManager.GatewayService.Statistics;

namespace VersionManager.ProxyService.Tests.Gates;

/// <summary>What a release gets wrong: a status, or one of the constants. A null route or node means all.</summary>
internal sealed record Fault(int Status, int? Route = null, int? Node = null, double Share = 1)
{
    public const int Reset = 0,
        Slow = 1,
        Leak = 2,
        Empty = 3,
        NearlyEmpty = 4;
}

/// <summary>The equally likely sizes of a route's bodies, as sent.</summary>
internal sealed record Body(int[] Sizes, string? Encoding = null);

/// <summary>A route with a number of URLs, whose clients cause some responses of 401.</summary>
internal sealed record Page(
    string Method,
    string Path,
    double Weight,
    int Urls = 1,
    int Status = 200,
    double Denied = 0,
    double Milliseconds = 5
)
{
    public Body Body { get; init; } = new([600, 5000]);

    /// <summary>The new version's; null for the same.</summary>
    public Body? NewBody { get; init; }
}

/// <summary>A web application and its traffic.</summary>
internal sealed record Site(Page[] Pages)
{
    public Fault? Fault { get; init; }
    public double Errors { get; init; }
    public int ChecksPerSecond { get; init; }
    public int? IdleNode { get; init; }

    /// <summary>From the start of the rollout, a client requests URLs that get this status from both versions.</summary>
    public int? BadUrlStatus { get; init; }

    /// <summary>From the start of the rollout, the machine is this many times slower.</summary>
    public double Slowdown { get; init; } = 1;

    /// <summary>The only node that becomes slower; null for all.</summary>
    public int? BusyNode { get; init; }

    /// <summary>Whether load adds waits for a processor to each request, instead of multiplying its time.</summary>
    public bool Queues { get; init; }

    /// <summary>Whether the daemon's polls show the load. They do not show a slow disk or database.</summary>
    public bool PollsShowLoad { get; init; } = true;
}

/// <summary>One node of a site, measured by the gateway's own statistics.</summary>
internal sealed class ModelSite
{
    private readonly FakeTimeProvider _clock = new();
    private readonly Site _site;
    private readonly int _node;
    private readonly Random _random;
    private readonly RequestMeter[] _meters;

    // Apart from the traffic's, so that a seed has the same requests on every kind of machine.
    private readonly Random _noise;

    public ModelSite(Site site, int node, Random random, int seed)
    {
        _noise = new((seed * 31) + node);
        (_site, _node, _random) = (site, node, random);
        var catalog = new RouteCatalog(_clock);
        _meters = [new(_clock, catalog), new(_clock, catalog)];
        _meters[1].EarlierUrls = _meters[0].Urls;
    }

    /// <summary>The requests that the fault has affected.</summary>
    public int Affected { get; private set; }

    /// <summary>How long the daemon's poll takes now: 0.5 to 2 ms on an idle machine.</summary>
    public TimeSpan PollTime { get; private set; }

    public long Memory(bool isNew) => (30L + _random.Next(8) + (isNew && _site.Fault?.Status == Fault.Leak ? Affected : 0)) << 20;

    public GatewayVersionUsage Usage(bool isNew) =>
        _meters[isNew ? 1 : 0].Describe(new(new(1, 0), true, false, null, 0, 0, 0, null, []));

    public void Run(double seconds, int requests, double newShare, bool inRollout)
    {
        double load = inRollout ? 1 + ((_site.Slowdown - 1) * (0.5 + _random.NextDouble())) : 1;
        if ((_site.BusyNode ?? _node) != _node)
            load = 1;
        PollTime = TimeSpan.FromMilliseconds(Under(_site.PollsShowLoad ? load : 1, 0.5 * Math.Pow(4, _noise.NextDouble())));
        for (int i = 0; i < requests && _node != _site.IdleNode; i++)
            Visit(_random.NextDouble() < newShare, load);

        // The balancer and the bad client each have one address, so a canary gets all of their requests or none.
        for (int i = 0; i < _site.ChecksPerSecond * seconds; i++)
            Send(newShare > 0.5, new("GET", "/health", 0, IsHealthCheck: true), 200, 0.3 * load);
        for (int i = 0; i < requests && inRollout && _site.BadUrlStatus is { } status; i++)
        {
            Page page = _site.Pages[_random.Next(_site.Pages.Length)];
            string path = page.Urls == 1 ? $"/{new string(_random.GetItems<char>("abcdefgh", 6))}.php" : $"{page.Path}/99999999";
            Send(newShare > (_site.Pages.Length % 2 == 0 ? 0 : 0.5), Request(page.Method, path), status, 0.3 * load);
        }
    }

    // The gateway's own hash differs between processes, which would make collisions depend on more than the seed.
    private static MeteredRequest Request(string method, string path) =>
        new(method, path, path.Aggregate(17, (hash, c) => (hash * 1_000_003) + c) << 1, IsHealthCheck: false);

    // In a queue, each of three wake-ups waits for up to a millisecond for each competing task.
    private double Under(double load, double milliseconds) =>
        _site.Queues
            ? milliseconds + ((load - 1) * (_noise.NextDouble() + _noise.NextDouble() + _noise.NextDouble()))
            : milliseconds * load;

    private void Visit(bool isNew, double load)
    {
        double choice = _random.NextDouble() * _site.Pages.Sum(page => page.Weight);
        int route = Array.FindIndex(_site.Pages, page => (choice -= page.Weight) <= 0);
        Page page = _site.Pages[route];
        int status =
            _random.NextDouble() < _site.Errors ? 500
            : _random.NextDouble() < page.Denied ? 401
            : page.Status;
        Body body = (isNew ? page.NewBody : null) ?? page.Body;
        double latency = page.Milliseconds * (0.5 + _random.NextDouble());
        if (
            isNew
            && _site.Fault is { } fault
            && (fault.Route ?? route) == route
            && (fault.Node ?? _node) == _node
            && fault.Status != status
            && (status == 200 || fault.Status is not (Fault.Empty or Fault.NearlyEmpty))
            && _random.NextDouble() < fault.Share
        )
        {
            Affected++;
            (status, latency, body) = fault.Status switch
            {
                Fault.Slow => (status, latency * 20, body),
                Fault.Leak => (status, latency, body),
                Fault.Empty => (status, latency, new Body([0])),
                Fault.NearlyEmpty => (status, latency, new Body([2, 13])),
                _ => (fault.Status, latency, body),
            };
        }
        Send(
            isNew,
            Request(page.Method, page.Urls == 1 ? page.Path : $"{page.Path}/{_random.Next(page.Urls)}"),
            status,
            Under(load, latency),
            body
        );
    }

    private void Send(bool isNew, MeteredRequest request, int status, double milliseconds, Body? body = null)
    {
        using RequestMeter.Measurement measurement = _meters[isNew ? 1 : 0].Start(request);
        _clock.Advance(TimeSpan.FromMilliseconds(milliseconds));
        using var response = new HttpResponseMessage((HttpStatusCode)status);
        response.Content.Headers.ContentLength = body?.Sizes[_noise.Next(body.Sizes.Length)];
        if (body?.Encoding is { } encoding)
            response.Content.Headers.ContentEncoding.Add(encoding);
        if (status == Fault.Reset)
            measurement.Fail();
        else
            measurement.Responded(response);
    }
}
