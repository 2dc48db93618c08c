namespace VersionManager.GatewayService.Tls;

/// <summary>The HTTPS port.</summary>
/// <param name="Port">The TCP port.</param>
/// <param name="CertificatePath">The PEM file with the certificate, followed by its chain.</param>
/// <param name="KeyPath">The PEM file with the private key; it may be the same file.</param>
internal sealed record TlsOptions(int Port, string CertificatePath, string KeyPath);
