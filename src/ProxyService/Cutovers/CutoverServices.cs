using System.Net;
using VersionManager.ProxyService.Cutovers.Local;
using VersionManager.ProxyService.Cutovers.Peers;
using VersionManager.ProxyService.Traffic;

namespace VersionManager.ProxyService.Cutovers;

/// <summary>Registers the services of cutovers.</summary>
internal static class CutoverServices
{
    public static IServiceCollection AddCutovers(this IServiceCollection services, IPAddress own) =>
        services
            .AddSingleton(new OwnAddress(own.ToString()))
            .AddSingleton<StatusBoard>()
            .AddSingleton<CutoverHooks>()
            .AddSingleton<CutoverChecks>()
            .AddSingleton<CoordinatorChecks>()
            .AddSingleton<SharedDecisions>()
            .AddSingleton<CutoverCleanup>()
            .AddSingleton<CreateMember>(provider =>
                (application, cutover) => ActivatorUtilities.CreateInstance<LocalMember>(provider, application, cutover)
            )
            // Resolved late: automatic cutovers depend on the admission.
            .AddSingleton<SwitchesAutomatically>(provider =>
                (target, record) => provider.GetRequiredService<AutomaticCutover>().FindObstacle(target, record) is null
            )
            .AddSingleton<CutoverAdmission>()
            .AddSingleton<RecordExchange>()
            .AddSingleton<MemberSurvey>()
            .AddSingleton<TrafficServer>()
            .AddSingleton<CutoverPlanner>()
            .AddSingleton<CutoverRunner>()
            .AddSingleton<AutomaticCutover>()
            .AddSingleton<TrafficWatch>();
}
