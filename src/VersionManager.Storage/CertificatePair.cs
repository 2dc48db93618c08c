using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace VersionManager.Storage;

/// <summary>A server certificate with its chain and the matching private key.</summary>
/// <param name="Pem">The certificates and the key, as the content of one PEM file.</param>
/// <param name="Name">The certificate's first DNS name, or its common name.</param>
/// <param name="Thumbprint">Its SHA-1 fingerprint in hexadecimal.</param>
/// <param name="NotBefore">When it becomes valid.</param>
/// <param name="NotAfter">When it expires.</param>
public sealed record CertificatePair(
    string Pem,
    string Name,
    string Thumbprint,
    DateTimeOffset NotBefore,
    DateTimeOffset NotAfter
)
{
    /// <summary>Prepares the pair for TLS handshakes, without downloading anything.</summary>
    public SslStreamCertificateContext CreateContext()
    {
        var chain = new X509Certificate2Collection();
        chain.ImportFromPem(Pem);
        return SslStreamCertificateContext.Create(X509Certificate2.CreateFromPem(Pem, Pem), chain, offline: true);
    }

    /// <summary>Omits the key.</summary>
    public override string ToString() => Thumbprint;
}
