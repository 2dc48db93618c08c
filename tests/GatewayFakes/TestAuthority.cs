using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace VersionManager.GatewayFakes;

/// <summary>A root and an intermediate authority. Clients trust only the root, so servers must send their chain.</summary>
public static class TestAuthority
{
    private static readonly X509Certificate2 s_root = CreateAuthority("CN=Test Root", issuer: null);
    private static readonly X509Certificate2 s_intermediate = CreateAuthority("CN=Test Intermediate", s_root);

    /// <summary>A certificate for 127.0.0.1 and its key, in PEM.</summary>
    public static (string Chain, string Key) Issue(int daysLeft = 1)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=shop.test", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using X509Certificate2 leaf = request.Create(s_intermediate, s_root.NotBefore, DateTime.Now.AddDays(daysLeft), Serial());
        return ($"{leaf.ExportCertificatePem()}\n{s_intermediate.ExportCertificatePem()}\n", key.ExportPkcs8PrivateKeyPem());
    }

    /// <summary>A client that verifies servers against the root.</summary>
    public static SocketsHttpHandler CreateHandler() =>
        new()
        {
            UseProxy = false,
            SslOptions =
            {
                CertificateChainPolicy = new X509ChainPolicy
                {
                    TrustMode = X509ChainTrustMode.CustomRootTrust,
                    CustomTrustStore = { s_root },
                    RevocationMode = X509RevocationMode.NoCheck,
                },
            },
        };

    private static X509Certificate2 CreateAuthority(string name, X509Certificate2? issuer)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(name, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        if (issuer is null)
            return request.CreateSelfSigned(DateTime.Now.AddDays(-10), DateTime.Now.AddDays(10));
        using X509Certificate2 signed = request.Create(issuer, issuer.NotBefore, issuer.NotAfter, Serial());
        return signed.CopyWithPrivateKey(key);
    }

    private static byte[] Serial() => RandomNumberGenerator.GetBytes(8);
}
