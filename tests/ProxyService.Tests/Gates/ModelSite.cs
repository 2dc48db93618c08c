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
        Leak = 2;
}

/// <summary>A route with a number of URLs, whose clients cause some responses of 401.</summary>
internal sealed record Page(
    string Method,
    string Path,
    double Weight,
    int Urls = 1,
    int Status = 200,
    double Denied = 0,
    double Milliseconds = 5
);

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
}

/// <summary>One node of a site, measured by the gateway's own statistics.</summary>
internal sealed class ModelSite
{
    private readonly FakeTimeProvider _clock = new();
    private readonly Site _site;
    private readonly int _node;
    private readonly Random _random;
    private readonly RequestMeter[] _meters;

    public ModelSite(Site site, int node, Random random)
    {
        (_site, _node, _random) = (site, node, random);
        var catalog = new RouteCatalog(_clock);
        _meters = [new(_clock, catalog), new(_clock, catalog)];
        _meters[1].EarlierUrls = _meters[0].Urls;
    }

    /// <summary>The requests that the fault has affected.</summary>
    public int Affected { get; private set; }

    public long Memory(bool isNew) => (30L + _random.Next(8) + (isNew && _site.Fault?.Status == Fault.Leak ? Affected : 0)) << 20;

    public GatewayVersionUsage Usage(bool isNew) =>
        _meters[isNew ? 1 : 0].Describe(new(new(1, 0), true, false, null, 0, 0, 0, null, []));

    public void Run(double seconds, int requests, double newShare, bool inRollout)
    {
        double load = inRollout ? 1 + ((_site.Slowdown - 1) * (0.5 + _random.NextDouble())) : 1;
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

    private void Visit(bool isNew, double load)
    {
        double choice = _random.NextDouble() * _site.Pages.Sum(page => page.Weight);
        int route = Array.FindIndex(_site.Pages, page => (choice -= page.Weight) <= 0);
        Page page = _site.Pages[route];
        int status =
            _random.NextDouble() < _site.Errors ? 500
            : _random.NextDouble() < page.Denied ? 401
            : page.Status;
        double latency = load * page.Milliseconds * (0.5 + _random.NextDouble());
        if (
            isNew
            && _site.Fault is { } fault
            && (fault.Route ?? route) == route
            && (fault.Node ?? _node) == _node
            && fault.Status != status
            && _random.NextDouble() < fault.Share
        )
        {
            Affected++;
            (status, latency) = fault.Status switch
            {
                Fault.Slow => (status, latency * 20),
                Fault.Leak => (status, latency),
                _ => (fault.Status, latency),
            };
        }
        Send(isNew, Request(page.Method, page.Urls == 1 ? page.Path : $"{page.Path}/{_random.Next(page.Urls)}"), status, latency);
    }

    private void Send(bool isNew, MeteredRequest request, int status, double milliseconds)
    {
        using RequestMeter.Measurement measurement = _meters[isNew ? 1 : 0].Start(request);
        _clock.Advance(TimeSpan.FromMilliseconds(milliseconds));
        using var response = new HttpResponseMessage((HttpStatusCode)status);
        if (status == Fault.Reset)
            measurement.Fail();
        else
            measurement.Responded(response);
    }
}
