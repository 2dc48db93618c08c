namespace VersionManager.GatewayService.Tls;

/// <summary>Registers this folder's services.</summary>
internal static class TlsServiceCollectionExtensions
{
    /// <summary>Adds the certificate, if there is an HTTPS port.</summary>
    public static IServiceCollection AddTls(this IServiceCollection services, TlsOptions? options) =>
        options is null
            ? services
            : services
                .AddSingleton(options)
                .AddSingleton<ServerCertificate>()
                .AddHostedService(provider => provider.GetRequiredService<ServerCertificate>());
}
