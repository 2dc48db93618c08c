using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Redis.Servers;

/// <summary>Connects with the certificates that the server itself would use as a replica.</summary>
internal static class Tls
{
    /// <summary>Like Redis, it checks the issuer of another node's certificate, but not its name.</summary>
    public static SslClientAuthenticationOptions ClientOptions(Options options, bool isLocal)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        if (options.Config["tls-ca-cert-file"] is [_, ..])
            policy.CustomTrustStore.ImportFromPemFile(options.PathOf("tls-ca-cert-file"));
        return new()
        {
            TargetHost = "",
            CertificateChainPolicy = policy,
            ClientCertificateContext = options.Config.IsOn("tls-auth-clients", true)
                ? Identity(options, policy.CustomTrustStore)
                : null,
            RemoteCertificateValidationCallback = (_, _, _, errors) =>
                isLocal || errors is SslPolicyErrors.None or SslPolicyErrors.RemoteCertificateNameMismatch,
        };
    }

    private static SslStreamCertificateContext Identity(Options options, X509Certificate2Collection roots)
    {
        string prefix = options.Config["tls-client-cert-file"] is [_, ..] ? "tls-client" : "tls";
        (string certificate, string key) = (options.PathOf($"{prefix}-cert-file"), options.PathOf($"{prefix}-key-file"));
        try
        {
            X509Certificate2Collection chain = [];
            chain.ImportFromPemFile(certificate);
            X509Certificate2 own = options.Config[$"{prefix}-key-file-pass"] is [_, ..] password
                ? X509Certificate2.CreateFromEncryptedPemFile(certificate, RawText.Decode(password), key)
                : X509Certificate2.CreateFromPemFile(certificate, key);
            return SslStreamCertificateContext.Create(
                own,
                chain,
                offline: true,
                SslCertificateTrust.CreateForX509Collection(roots)
            );
        }
        catch (CryptographicException error)
        {
            throw new HookException(
                $"The hooks cannot log in with {certificate}, which needs an RSA or ECDSA key: {error.Message}"
            );
        }
    }
}
