namespace VersionManager.GatewayService.PassThrough;

/// <summary>Registers the folder's services.</summary>
internal static class PassThroughServiceCollectionExtensions
{
    public static IServiceCollection AddPassThrough(this IServiceCollection services) =>
        services.AddSingleton<PassThroughPolicy>().AddSingleton<PassThroughForwarder>();
}
