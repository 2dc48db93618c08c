using VersionManager.Contracts.Control;

namespace VersionManager.Fleet;

/// <summary>An application's gateway on one node.</summary>
/// <param name="Node">The node's name.</param>
/// <param name="Application">The application's name.</param>
/// <param name="State">The state of the process; null while no version has a gateway.</param>
/// <param name="Listen">The ports for clients, including the HTTPS port.</param>
/// <param name="HttpsPort">The HTTPS port; null for none.</param>
/// <param name="CertificatePath">The certificate's file on the node.</param>
/// <param name="KeyPath">The key's file on the node.</param>
/// <param name="CertificateName">The first DNS name of the last good certificate.</param>
/// <param name="Thumbprint">That certificate's SHA-1 fingerprint.</param>
/// <param name="Expires">When that certificate expires.</param>
/// <param name="TrustedProxy">The addresses and networks whose forwarded headers are kept.</param>
/// <param name="Reason">Why the gateway does not run, or what is wrong with the certificate files.</param>
public sealed record AppGateway(
    string Node,
    string Application,
    GatewayState? State,
    IReadOnlyList<string> Listen,
    int? HttpsPort,
    string? CertificatePath,
    string? KeyPath,
    string? CertificateName,
    string? Thumbprint,
    DateTimeOffset? Expires,
    IReadOnlyList<string> TrustedProxy,
    string? Reason
)
{
    /// <summary>Whether the gateway journals writes.</summary>
    public bool Journal => JournalSize is not null;

    /// <summary>The size limit of the write journal, in bytes; null while it is off.</summary>
    public long? JournalSize { get; init; }

    /// <summary>Whether the gateway serves reads by majority.</summary>
    public bool Voting { get; init; }

    /// <summary>The ignore rules of voting.</summary>
    public IReadOnlyList<string> VotingIgnore { get; init; } = [];

    /// <summary>One for each application that has a gateway, settings or both.</summary>
    internal static IEnumerable<AppGateway> Of(
        string node,
        IReadOnlyList<GatewayInfo> gateways,
        IReadOnlyList<GatewaySettingsInfo> settings
    ) =>
        gateways
            .Select(gateway => gateway.Application)
            .Union(settings.Select(setting => setting.Application), StringComparer.Ordinal)
            .Order(StringComparer.Ordinal)
            .Select(application =>
                Of(
                    node,
                    application,
                    gateways.FirstOrDefault(gateway => gateway.Application == application),
                    settings.FirstOrDefault(setting => setting.Application == application)
                )
            );

    private static AppGateway Of(string node, string application, GatewayInfo? gateway, GatewaySettingsInfo? settings) =>
        new(
            node,
            application,
            gateway?.State,
            gateway?.Listen.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [],
            settings?.Https?.Port,
            settings?.Https?.CertificatePath,
            settings?.Https?.KeyPath,
            settings?.Certificate?.Name,
            settings?.Certificate?.Thumbprint,
            settings?.Certificate?.Expires,
            settings?.TrustedProxies ?? [],
            gateway?.Reason ?? settings?.Problem
        )
        {
            JournalSize = settings?.JournalBytes,
            Voting = settings?.Voting is not null,
            VotingIgnore = settings?.Voting?.Ignore ?? [],
        };
}
