using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Serilog;
using Serilog.Events;
using Serilog.Extensions.Logging;
using Serilog.Formatting.Compact;
using VersionManager.GatewayService.Assets;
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
        AddState(builder.Services, options, folder);
        AddHandlers(builder.Services, options);
        AddServer(builder, options);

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

    // Hosted services start in this order, and stop in reverse.
    private static void AddState(IServiceCollection services, GatewayOptions options, GatewayFolder folder)
    {
        TimeProvider time = TimeProvider.System;
        string PathOf(string file) => Path.Combine(options.DataFolder, file);
        services
            .AddSingleton(time)
            .AddSingleton(new DaemonOptions(options.Application, options.ControlSocket))
            .AddSingleton<DaemonConnection>()
            .AddSingleton(provider => new VersionMemory(PathOf("versions.json"), time, Logger<VersionMemory>(provider)))
            .AddSingleton<LiveRoutes>()
            .AddSingleton<UnreplicatedWrites>()
            .AddSingleton<RouteWatcher>()
            .AddHostedService(provider => provider.GetRequiredService<RouteWatcher>())
            .AddSingleton(provider => new IdempotencyStore(
                PathOf("keys.jsonl"),
                options.Keys,
                time,
                Logger<IdempotencyStore>(provider)
            ))
            .AddSingleton(provider => new DivergenceLog(
                PathOf("divergences.jsonl"),
                options.Application,
                time,
                Logger<DivergenceLog>(provider)
            ))
            // By a factory, so that the services dispose of it.
            .AddSingleton(_ => folder)
            .AddSingleton(options.Handover)
            .AddSingleton<HandoverState>()
            .AddSingleton<HandoverToken>()
            .AddHostedService<HandoverService>();
        if (options.Connections.Tls is { } tls)
            services
                .AddSingleton(tls)
                .AddSingleton<ServerCertificate>()
                .AddHostedService(provider => provider.GetRequiredService<ServerCertificate>());
        services
            .AddSingleton(provider => new JournalWriter(
                new JournalFile(options.DataFolder, time),
                provider.GetRequiredService<VersionMemory>().Known,
                time,
                Logger<JournalWriter>(provider)
            ))
            .AddSingleton<WriteJournal>()
            .AddHostedService(provider => provider.GetRequiredService<WriteJournal>());
    }

    private static void AddHandlers(IServiceCollection services, GatewayOptions options)
    {
        services.AddSingleton(options.Hold).AddSingleton<HoldQueue>().AddSingleton<Admission>().AddSingleton<LateRequests>();
        services.AddSingleton(new BodyReader(options.DataFolder, options.Bodies)).AddSingleton<TranslatorClient>();
        services.AddHttpForwarder().AddSingleton<UpstreamClient>().AddSingleton<UpstreamForwarder>();
        services.AddSingleton<PlainReader>().AddSingleton<TranslatedReader>().AddSingleton<ReadForwarder>();
        services.AddSingleton<PassThroughPolicy>().AddSingleton<PassThroughForwarder>();
        services.AddSingleton(provider => new AssetServer(options.DataFolder, provider.GetRequiredService<UpstreamClient>()));
        services
            .AddSingleton<WriteTranslator>()
            .AddSingleton<WriteSender>()
            .AddSingleton<WriteOrder>()
            .AddSingleton<ResponseRecorder>()
            .AddSingleton<WriteAnswer>()
            .AddSingleton<WriteFailure>()
            .AddSingleton<ExclusiveWriter>()
            .AddSingleton<WriteFanOut>()
            .AddSingleton<WriteForwarder>();
        services.AddSingleton(options.Divergences).AddSingleton<Compensator>();
        services.AddSingleton<BallotCollector>().AddSingleton<VoteTally>().AddSingleton<DissentJudge>().AddSingleton<Voter>();
        services.AddSingleton(options.Mirror).AddSingleton<Mirror>();
        services.AddSingleton<ClientHandler>().AddSingleton<ComparisonEndpoint>().AddSingleton<ControlEndpoint>();
    }

    private static void AddServer(WebApplicationBuilder builder, GatewayOptions options)
    {
        var http2 = new HandedOverListener();
        builder.Services.AddServerSettings();
        builder.WebHost.UseKestrelCore();
        builder
            .Services.AddSingleton(options.Connections)
            .AddSingleton<SocketTransportFactory>()
            .AddSingleton<IConnectionListenerFactory, HandoverTransport>()
            .AddSingleton<IConnectionListenerFactory>(http2);
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            new ClientListeners(options.Connections, http2).AddTo(kestrel);
            kestrel.ListenUnixSocket(options.OwnSocket, ControlConnection.Mark);
        });
    }

    private static ILogger<T> Logger<T>(IServiceProvider provider) => provider.GetRequiredService<ILogger<T>>();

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
