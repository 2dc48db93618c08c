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
    /// <param name="config">The value of a directive.</param>
    /// <param name="read">The text of the file that a directive names.</param>
    /// <param name="isLocal">Whether the connection stays on this host.</param>
    public static SslClientAuthenticationOptions ClientOptions(
        Func<string, string?> config,
        Func<string, string> read,
        bool isLocal
    )
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        if (config("tls-ca-cert-file") is [_, ..])
            policy.CustomTrustStore.ImportFromPem(read("tls-ca-cert-file"));
        return new()
        {
            TargetHost = "",
            CertificateChainPolicy = policy,
            ClientCertificateContext = NeedsIdentity(config) ? Identity(config, read, policy.CustomTrustStore) : null,
            RemoteCertificateValidationCallback = (_, _, _, errors) =>
                isLocal || errors is SslPolicyErrors.None or SslPolicyErrors.RemoteCertificateNameMismatch,
        };
    }

    public static bool NeedsIdentity(Func<string, string?> config) =>
        config("tls-auth-clients")?.ToLowerInvariant() is null or "yes";

    private static SslStreamCertificateContext Identity(
        Func<string, string?> config,
        Func<string, string> read,
        X509Certificate2Collection roots
    )
    {
        string prefix = config("tls-client-cert-file") is [_, ..] ? "tls-client" : "tls";
        (string certificate, string key) = (read($"{prefix}-cert-file"), read($"{prefix}-key-file"));
        try
        {
            X509Certificate2Collection chain = [];
            chain.ImportFromPem(certificate);
            X509Certificate2 own = config($"{prefix}-key-file-pass") is [_, ..] password
                ? X509Certificate2.CreateFromEncryptedPem(certificate, key, RawText.Decode(password))
                : X509Certificate2.CreateFromPem(certificate, key);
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
                $"The hooks cannot log in with {config($"{prefix}-cert-file")}, which needs an RSA or ECDSA key: " + error.Message
            );
        }
    }
}
