using VersionManager.GatewayService.Routes;

namespace VersionManager.GatewayService.Journaling;

/// <summary>Registers the write journal.</summary>
internal static class JournalingServiceCollectionExtensions
{
    public static IServiceCollection AddJournaling(this IServiceCollection services, string folder) =>
        services
            .AddSingleton(provider => new JournalWriter(
                new JournalFile(folder, provider.GetRequiredService<TimeProvider>()),
                provider.GetRequiredService<VersionMemory>().Known,
                provider.GetRequiredService<TimeProvider>(),
                provider.GetRequiredService<ILogger<JournalWriter>>()
            ))
            .AddSingleton<WriteJournal>()
            .AddHostedService(provider => provider.GetRequiredService<WriteJournal>());
}
