using VersionManager.Contracts.Control;
using VersionManager.GatewayService.Routes;
using VersionManager.Hosting;

namespace VersionManager.GatewayService.Comparison;

/// <summary>Keeps a <see cref="MirrorSession"/> for the shadow in the daemon's routes.</summary>
internal sealed partial class Mirror : IAsyncDisposable
{
    private readonly LiveRoutes _routes;
    private readonly MirrorOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger<Mirror> _logger;
    private readonly BackgroundTasks _tasks = new();
    private volatile MirrorSession? _session;
    private string? _lastId;
    private bool _hasSeenRoutes;

    public Mirror(LiveRoutes routes, MirrorOptions options, TimeProvider time, ILogger<Mirror> logger)
    {
        (_routes, _options, _time, _logger) = (routes, options, time, logger);
        routes.Publishing += Follow;
    }

    /// <summary>The current shadow's session; null without a shadow.</summary>
    public MirrorSession? Session => _session;

    public ValueTask DisposeAsync()
    {
        _routes.Publishing -= Follow;
        Replace(null);
        return _tasks.DisposeAsync();
    }

    private void Follow(GatewayRoutes routes)
    {
        if (routes.Shadow is not { } shadow)
            Replace(null);
        else if (_session?.Id == shadow.Id)
            _session.Stage = shadow.Stage;
        else
            Replace(Start(shadow));
        _hasSeenRoutes = true;
    }

    private MirrorSession? Start(ShadowRoute shadow)
    {
        Route route;
        try
        {
            route = Route.From(shadow.Route, behind: false, new VersionUse(_time));
        }
        catch (FormatException e)
        {
            // The clients' routes must take effect anyway.
            InvalidShadow(_logger, e.Message);
            return null;
        }
        var session = new MirrorSession(shadow, route, _routes, _tasks, _options, _time, _logger);
        if (!shadow.ReadsOnly && shadow.Stage != MirrorStage.Count)
        {
            if (!_hasSeenRoutes)
                session.Sync.Lose("The gateway was restarted or replaced, and lost its queued writes and the shadow's ids.");
            else if (shadow.Id == _lastId)
                session.Sync.Lose("The shadow was unavailable for a while, and got no writes.");
        }
        _lastId = shadow.Id;
        return session;
    }

    private void Replace(MirrorSession? next) => Interlocked.Exchange(ref _session, next)?.Dispose();

    [LoggerMessage(5071, LogLevel.Error, "Requests are not mirrored: {Reason}")]
    private static partial void InvalidShadow(ILogger logger, string reason);
}
