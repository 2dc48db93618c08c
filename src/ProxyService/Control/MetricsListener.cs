using System.Net;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using VersionManager.Hosting;
using VersionManager.ProxyService.Metrics;

namespace VersionManager.ProxyService.Control;

/// <summary>Serves <c>GET /metrics</c> over TCP. It is a server of its own, so no request can reach the control API.</summary>
/// <remarks>A port that is taken must not keep the daemon from routing. It causes a warning, and is tried again.</remarks>
internal sealed partial class MetricsListener(
    IPEndPoint address,
    MetricsPage page,
    TimeProvider clock,
    ILogger<MetricsListener> log
) : SupervisedLoop(clock)
{
    private const int MaximalConnections = 64;

    // Clients are not authenticated, and rendering reads the kernel's connection table.
    private static readonly TimeSpan CacheTime = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();
    private Task<(byte[] Body, long At)>? _rendering;
    private volatile string? _problem;

    public IEnumerable<string> Warnings =>
        _problem is { } problem
            ? [$"Metrics are not served at {address}: {problem}. Free the port, or change metricsListen."]
            : [];

    /// <inheritdoc/>
    protected override async Task TurnAsync(CancellationToken stoppingToken)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(
            new() { ApplicationName = "vmproxy", ContentRootPath = "/" }
        );
        builder.Services.AddSingleton<IHostLifetime, NoLifetime>();
        builder.WebHost.UseKestrelCore().ConfigureKestrel(Configure);
        await using WebApplication server = builder.Build();
        server.Run(RespondAsync);
        await server.StartAsync(stoppingToken);
        _problem = null;
        await Task.Delay(Timeout.InfiniteTimeSpan, Clock, stoppingToken);
    }

    /// <inheritdoc/>
    protected override void ReportFailure(Exception exception, int inARow)
    {
        _problem = exception.GetBaseException().Message.TrimEnd('.');
        if (inARow == 1)
            LogFailure(log, address, _problem);
    }

    [LoggerMessage(EventIds.MetricsNotServed, LogLevel.Warning, "Metrics are not served at {Address}: {Reason}")]
    private static partial void LogFailure(ILogger log, IPEndPoint address, string reason);

    private void Configure(KestrelServerOptions kestrel)
    {
        kestrel.AddServerHeader = false;
        kestrel.Limits.MaxConcurrentConnections = MaximalConnections;
        kestrel.Limits.MaxRequestBodySize = 0;
        kestrel.Listen(address, listen => listen.Protocols = HttpProtocols.Http1);
    }

    private async Task RespondAsync(HttpContext http)
    {
        if (http.Request.Path != "/metrics")
            http.Response.StatusCode = StatusCodes.Status404NotFound;
        else if (http.Request.Method is not ("GET" or "HEAD"))
            (http.Response.StatusCode, http.Response.Headers.Allow) = (StatusCodes.Status405MethodNotAllowed, "GET, HEAD");
        else
            await Answers.WriteBytesAsync(http, (await RenderAsync()).Body, MetricsPage.ContentType);
    }

    private Task<(byte[] Body, long At)> RenderAsync()
    {
        lock (_lock)
        {
            bool isFresh =
                _rendering is { IsCompleted: false }
                || (_rendering is { IsCompletedSuccessfully: true } && Clock.GetElapsedTime(_rendering.Result.At) < CacheTime);
            return _rendering = isFresh
                ? _rendering!
                : Task.Run(async () => (await page.RenderAsync(CancellationToken.None), Clock.GetTimestamp()));
        }
    }
}
