using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace VersionManager.DataPath.Peers;

/// <summary>
/// By what nodes of one fleet know each other: a certificate for the node's address, which the fleet key signed. Streams between
/// their daemons are TLS 1.3 (RFC 8446), and each end proves that it is the node at its address.
/// </summary>
/// <remarks>Certificates do not grow old: a wrong clock must not part a fleet. Another fleet key ends them.</remarks>
public sealed class NodeCertificate : IDisposable
{
    private readonly X509Certificate2 _certificate;
    private readonly SslStreamCertificateContext _context;
    private readonly X509ChainPolicy _policy;

    /// <param name="certificate">The node's certificate in PEM.</param>
    /// <param name="key">Its private key in PEM.</param>
    /// <param name="authorities">The certificates of the fleet keys whose nodes are accepted, in PEM.</param>
    /// <exception cref="System.Security.Cryptography.CryptographicException">One of them cannot be read, or the key is not the
    /// certificate's.</exception>
    public NodeCertificate(string certificate, string key, IEnumerable<string> authorities)
    {
        _certificate = X509Certificate2.CreateFromPem(certificate, key);
        _context = SslStreamCertificateContext.Create(_certificate, additionalCertificates: null, offline: true);
        _policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            VerificationFlags = X509VerificationFlags.IgnoreNotTimeValid,
            DisableCertificateDownloads = true,
        };
        foreach (string authority in authorities)
            _policy.CustomTrustStore.Add(X509Certificate2.CreateFromPem(authority));
    }

    /// <summary>Proves this node to <paramref name="peer"/>, which connected, and has it prove itself.</summary>
    /// <param name="connection">The connection; the returned stream owns it.</param>
    /// <param name="peer">The address that it comes from.</param>
    /// <param name="cancellation">Cancels the operation.</param>
    /// <exception cref="AuthenticationException">The peer is not that node of the fleet.</exception>
    /// <exception cref="IOException">The connection ended.</exception>
    public async Task<SslStream> AcceptAsync(Stream connection, IPAddress peer, CancellationToken cancellation)
    {
        SslStream stream = new(connection);
        await stream.AuthenticateAsServerAsync(
            new SslServerAuthenticationOptions
            {
                ServerCertificateContext = _context,
                ClientCertificateRequired = true,
                CertificateChainPolicy = _policy,
                EnabledSslProtocols = SslProtocols.Tls13,
                AllowTlsResume = false,
                RemoteCertificateValidationCallback = (_, certificate, _, errors) => IsOf(peer, certificate, errors),
            },
            cancellation
        );
        return stream;
    }

    /// <summary>Proves this node to <paramref name="peer"/>, to which it connected, and has it prove itself.</summary>
    /// <inheritdoc cref="AcceptAsync"/>
    /// <exception cref="OtherAddressException">It is a node of the fleet, at another address.</exception>
    /// <exception cref="IOException">The connection ended, or the peer has no certificate.</exception>
    public async Task<SslStream> ConnectAsync(Stream connection, IPAddress peer, CancellationToken cancellation)
    {
        SslStream stream = new(connection);
        SslPolicyErrors? found = null;
        try
        {
            await stream.AuthenticateAsClientAsync(
                new SslClientAuthenticationOptions
                {
                    TargetHost = peer.ToString(),
                    ClientCertificateContext = _context,
                    CertificateChainPolicy = _policy,
                    EnabledSslProtocols = SslProtocols.Tls13,
                    AllowTlsResume = false,
                    RemoteCertificateValidationCallback = (_, certificate, _, errors) =>
                    {
                        found = errors;
                        return IsOf(peer, certificate, errors);
                    },
                },
                cancellation
            );
        }
        catch (AuthenticationException error) when (found == SslPolicyErrors.RemoteCertificateNameMismatch)
        {
            throw new OtherAddressException(peer, error);
        }
        catch (AuthenticationException error) when (found is null)
        {
            throw new IOException("It shows no certificate.", error);
        }
        return stream;
    }

    /// <summary>Whether the certificate is for a node at this address.</summary>
    public bool IsOf(IPAddress address) => IsOf(address, _certificate);

    /// <inheritdoc/>
    public void Dispose() => _certificate.Dispose();

    private static bool IsOf(IPAddress peer, X509Certificate? certificate, SslPolicyErrors errors) =>
        errors == SslPolicyErrors.None && certificate is X509Certificate2 known && IsOf(peer, known);

    private static bool IsOf(IPAddress address, X509Certificate2 certificate) =>
        certificate.MatchesHostname(address.ToString(), allowWildcards: false, allowCommonName: false);
}
