namespace VersionManager.ProxyService.Repairs;

/// <summary>Registers the services of repairs.</summary>
internal static class RepairServices
{
    public static IServiceCollection AddRepairs(this IServiceCollection services) =>
        services.AddSingleton<JournalReader>().AddSingleton<RepairHook>().AddSingleton<RepairRunner>();
}
