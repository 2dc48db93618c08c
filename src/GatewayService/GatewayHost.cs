using Serilog;
using Serilog.Events;
using Serilog.Extensions.Logging;
using Serilog.Formatting.Compact;
using VersionManager.GatewayService.Comparison;
using VersionManager.GatewayService.Connections;
using VersionManager.GatewayService.Control;
using VersionManager.GatewayService.Daemon;
using VersionManager.GatewayService.Divergences;
using VersionManager.GatewayService.Door;
using VersionManager.GatewayService.Handover;
using VersionManager.GatewayService.Idempotency;
using VersionManager.GatewayService.Journaling;
using VersionManager.GatewayService.Messages;
using VersionManager.GatewayService.PassThrough;
using VersionManager.GatewayService.Proxies;
using VersionManager.GatewayService.Reads;
using VersionManager.GatewayService.Routes;
using VersionManager.GatewayService.Tls;
using VersionManager.GatewayService.Translation;
using VersionManager.GatewayService.Upstream;
using VersionManager.GatewayService.Voting;
using VersionManager.GatewayService.Writes;

namespace VersionManager.GatewayService;

/// <summary>Composes a gateway.</summary>
internal static class GatewayHost
{
    /// <summary>Builds a gateway, which serves once it is started.</summary>
    /// <exception cref="IOException">Another gateway holds the data folder, or it cannot be written.</exception>
    public static WebApplication Build(GatewayOptions options)
    {
        GatewayFolder folder = GatewayFolder.Open(options.DataFolder, options.OwnSocket, options.TakeOver);
        // Without defaults: they would watch every file below the working directory for changed settings.
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        AddLogging(builder.Logging);
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = options.ShutdownTimeout);
        builder
            .Services.AddSingleton(TimeProvider.System)
            .AddMessages(options.DataFolder, options.Bodies)
            .AddUpstream()
            .AddDaemon(new DaemonOptions(options.Application, options.ControlSocket))
            .AddRoutes(options.DataFolder, options.Hold)
            .AddIdempotency(options.DataFolder, options.Keys)
            .AddDivergences(options.Application, options.DataFolder, options.Divergences)
            .AddHandover(folder, options.Handover)
            .AddTls(options.Connections.Tls)
            .AddDoor()
            .AddJournaling(options.DataFolder)
            .AddTranslation()
            .AddReads()
            .AddPassThrough()
            .AddServerSettings()
            .AddWrites()
            .AddVoting()
            .AddSingleton(options.Mirror)
            .AddSingleton<Mirror>()
            .AddSingleton<ClientHandler>();
        builder.WebHost.UseKestrelCore();
        builder.AddConnections(options.Connections);
        builder.AddControl(new ControlOptions(options.Application, options.OwnSocket));

        WebApplication app = builder.Build();
        // Made first, so that the folder is released last, when nothing writes there any more.
        app.Services.GetRequiredService<GatewayFolder>();
        ClientHandler clients = app.Services.GetRequiredService<ClientHandler>();
        ControlEndpoint control = app.Services.GetRequiredService<ControlEndpoint>();
        HandoverToken token = app.Services.GetRequiredService<HandoverToken>();
        Mirror mirror = app.Services.GetRequiredService<Mirror>();
        Func<HttpContext, Task> serve = clients.HandleAsync;
        app.Run(context =>
        {
            if (ControlConnection.Is(context))
                return control.HandleAsync(context);
            if (!token.TryRedeem(context))
                ForwardedHeaders.Apply(context);
            return mirror.Session is { } shadow ? shadow.ServeAsync(context, serve) : clients.HandleAsync(context);
        });
        return app;
    }

    private static void AddLogging(ILoggingBuilder logging)
    {
        logging.ClearProviders();
        // While this category is enabled at any level, ASP.NET Core creates an activity and a log scope for every request.
        logging.AddFilter<SerilogLoggerProvider>("Microsoft.AspNetCore.Hosting.Diagnostics", LogLevel.None);
        logging.AddSerilog(
            new LoggerConfiguration()
                .MinimumLevel.Override("Microsoft", LogEventLevel.Warning)
                // The gateway itself logs a version's failure, once, with the request's outcomes.
                .MinimumLevel.Override("Yarp", LogEventLevel.Error)
                .WriteTo.Console(new CompactJsonFormatter())
                .CreateLogger(),
            dispose: true
        );
    }
}
