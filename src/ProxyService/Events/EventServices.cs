namespace VersionManager.ProxyService.Events;

/// <summary>Registers the event journal.</summary>
internal static class EventServices
{
    /// <summary>Adds the journal and its sources, which start at this position among the hosted services.</summary>
    public static IServiceCollection AddEvents(this IServiceCollection services) =>
        services
            .AddSingleton<EventJournal>()
            .AddSingleton<EventRecorder>()
            .AddSingleton<RequestAudit>()
            .AddHostedService<EventWriter>()
            .AddHostedService<NodeEvents>()
            .AddHostedService<DissentEvents>()
            .AddHostedService<RolloutEvents>();
}
