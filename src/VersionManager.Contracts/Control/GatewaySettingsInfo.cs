namespace VersionManager.Contracts.Control;

/// <summary>What an operator has set for an application's gateway on one node: <c>GET /v1/gateway-settings</c>.</summary>
/// <param name="Application">The application's name.</param>
/// <param name="Https">The HTTPS port and its files; null for none.</param>
/// <param name="TrustedProxies">The addresses and networks whose forwarded headers are kept.</param>
/// <param name="Certificate">The last good certificate; null for none.</param>
/// <param name="Problem">What is wrong with the certificate or its files; null if nothing is.</param>
public sealed record GatewaySettingsInfo(
    string Application,
    HttpsSettings? Https,
    IReadOnlyList<string> TrustedProxies,
    CertificateInfo? Certificate,
    string? Problem
)
{
    /// <summary>Null unless reads are served by majority.</summary>
    public VotingSettings? Voting { get; init; }

    /// <summary>The size limit of the write journal; null while it is off.</summary>
    public long? JournalBytes { get; init; }
}

/// <summary>The HTTPS port of a gateway.</summary>
/// <param name="Port">The TCP port.</param>
/// <param name="CertificatePath">The node's PEM file with the certificate and its chain.</param>
/// <param name="KeyPath">The node's PEM file with the private key.</param>
public sealed record HttpsSettings(int Port, string CertificatePath, string KeyPath);

/// <summary>A server certificate.</summary>
/// <param name="Name">Its first DNS name, or its common name.</param>
/// <param name="Thumbprint">Its SHA-1 fingerprint in hexadecimal.</param>
/// <param name="Expires">The end of its validity.</param>
public sealed record CertificateInfo(string Name, string Thumbprint, DateTimeOffset Expires);

/// <summary>Changes the fields that are not null: <c>POST /v1/gateway-settings/{application}</c>.</summary>
/// <param name="CertificatePath">The absolute path of the certificate on the node.</param>
/// <param name="KeyPath">The absolute path of the key; null with a new certificate path means the same file.</param>
/// <param name="HttpsPort">The HTTPS port; 443 until it is set.</param>
/// <param name="TrustedProxies">The whole list of trusted proxies.</param>
/// <param name="DisableHttps">Whether to turn HTTPS off.</param>
public sealed record SetGatewayRequest(
    string? CertificatePath = null,
    string? KeyPath = null,
    int? HttpsPort = null,
    IReadOnlyList<string>? TrustedProxies = null,
    bool DisableHttps = false
)
{
    /// <summary>The smallest <see cref="JournalBytes"/>.</summary>
    public const long MinJournalBytes = 1 << 20;

    /// <summary>The largest <see cref="JournalBytes"/>.</summary>
    public const long MaxJournalBytes = 1 << 30;

    /// <summary>Turns voting on or off.</summary>
    public bool? Voting { get; init; }

    /// <summary>The whole list of ignore rules for voting.</summary>
    public IReadOnlyList<string>? VotingIgnore { get; init; }

    /// <summary>Turns the write journal on or off.</summary>
    public bool? Journal { get; init; }

    /// <summary>The size limit of the write journal; 64 MiB until it is set.</summary>
    public long? JournalBytes { get; init; }
}
