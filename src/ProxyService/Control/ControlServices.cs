namespace VersionManager.ProxyService.Control;

/// <summary>Registers the room's services.</summary>
internal static class ControlServices
{
    /// <summary>Adds the control API, which serves once its service starts.</summary>
    public static IServiceCollection AddControl(
        this IServiceCollection services,
        Func<IServiceProvider, ControlSettings> settings
    ) =>
        services
            .AddSingleton(settings)
            .AddSingleton<Tracing.TraceTable>()
            .AddSingleton<Tracing.ProbeSender>()
            .AddSingleton<Endpoints, CommitEndpoints>()
            .AddSingleton<Endpoints, ComparisonEndpoints>()
            .AddSingleton<Endpoints, CoordinatorEndpoints>()
            .AddSingleton<Endpoints, EventEndpoints>()
            .AddSingleton<Endpoints, FleetEndpoints>()
            .AddSingleton<Endpoints, GatewayEndpoints>()
            .AddSingleton<Endpoints, GatewaySettingEndpoints>()
            .AddSingleton<Endpoints, GuestEndpoints>()
            .AddSingleton<Endpoints, HealthEndpoints>()
            .AddSingleton<Endpoints, InsideEndpoints>()
            .AddSingleton<Endpoints, MigrationEndpoints>()
            .AddSingleton<Endpoints, NodeEndpoints>()
            .AddSingleton<Endpoints, PortEndpoints>()
            .AddSingleton<Endpoints, ReleaseEndpoints>()
            .AddSingleton<Endpoints, RolloutEndpoints>()
            .AddSingleton<Endpoints, SettingEndpoints>()
            .AddSingleton<Endpoints, ShadowEndpoints>()
            .AddSingleton<Endpoints, SigningEndpoints>()
            .AddSingleton<Endpoints, TraceEndpoints>()
            .AddSingleton<Endpoints, TrafficEndpoints>()
            .AddSingleton<Endpoints, UpgradeEndpoints>()
            .AddSingleton<Endpoints, UsageEndpoints>()
            .AddSingleton<Endpoints, VersionEndpoints>()
            .AddSingleton<Endpoints, WriteEndpoints>()
            .AddSingleton<ControlServer>();
}
