using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.DataPath.Peers;
using VersionManager.ProxyService.State;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Membership;

/// <summary>The node's membership in a fleet. Its private key never leaves the node: an operator signs a request.</summary>
internal sealed class FleetMembership
{
    private const int Format = 1;

    private readonly RepeatingFile<FleetState> _file;
    private readonly IPAddress _address;
    private readonly PeerAuthentication _authentication;
    private readonly Lock _turn = new();
    private FleetState? _state;

    /// <summary>Goes on in the fleet of before.</summary>
    /// <param name="folder">The data folder.</param>
    /// <param name="address">The node's address.</param>
    /// <param name="authentication">Gets the certificate.</param>
    /// <param name="clock">The clock of repeated saves.</param>
    /// <exception cref="NewerStateException">A newer daemon wrote the file.</exception>
    public FleetMembership(DataFolder folder, IPAddress address, PeerAuthentication authentication, TimeProvider clock)
    {
        (_address, _authentication) = (address, authentication);
        _file = folder.Open("fleet.json", FleetJson.Default.FleetState, Format, clock);
        NodeCertificate? certificate = null;
        _state = _file.Load(file =>
        {
            FleetState? state = file.Load();
            certificate = state?.Certificate is null ? null : CertificateOf(state);
            return state;
        });
        if (_file.IsLost || certificate?.IsOf(address) == false)
        {
            certificate = null;
            // Saved at once: the next daemon finds no damaged file any more.
            Save((_state ?? NewState()) with { Certificate = null, IsLost = true });
        }
        if (certificate is not null || _state is { IsLost: true })
            authentication.Join(certificate, _state?.Older.Select(IPAddress.Parse) ?? []);
        else
            authentication.Isolate();
        authentication.OlderChanged += SaveOlder;
    }

    /// <summary>The fingerprints of the fleet keys whose nodes are accepted, its own fleet's first; null while the node is in no
    /// fleet.</summary>
    public IReadOnlyList<string>? Keys =>
        _state is { Certificate: not null } state ? [.. state.Authorities.Select(FleetFingerprint.Of)] : null;

    /// <summary>The addresses of nodes that are accepted though they have not joined yet.</summary>
    public IReadOnlyList<string>? KeylessNodes =>
        _authentication.Older is { Count: > 0 } older ? [.. older.Select(node => node.ToString())] : null;

    /// <summary>What an operator should mend, a sentence each.</summary>
    public IEnumerable<string> Warnings =>
        _state is { IsLost: true }
            ?
            [
                "The node's certificate is damaged or for another address: no other node's daemon accepts this one. "
                    + "Install-VmNode makes another.",
            ]
            : [];

    /// <summary>A request, in PEM, for a certificate for the node's address (PKCS #10, RFC 2986).</summary>
    public string Request()
    {
        lock (_turn)
        {
            if (_state is null)
                Save(NewState());
            using var key = ECDsa.Create();
            key.ImportFromPem(_state!.Key);
            return new CertificateRequest($"CN={_address}", key, HashAlgorithmName.SHA256).CreateSigningRequestPem();
        }
    }

    /// <summary>Joins a fleet, or gets another certificate or other keys in it.</summary>
    /// <param name="request">What an operator signed.</param>
    /// <param name="known">The nodes that are known now. Their guests stay reachable until they have joined too.</param>
    /// <exception cref="RefusalException">The certificate is not the node's.</exception>
    public void Join(JoinFleetRequest request, IEnumerable<IPAddress> known)
    {
        lock (_turn)
        {
            if (_state is null)
                throw NotOurs();
            FleetState joined = _state with
            {
                Certificate = request.Certificate,
                Authorities = request.Authorities,
                // Where this node had a certificate before, the other nodes have joined long ago.
                Older = _state is { Certificate: null, IsLost: false }
                    ? [.. known.Select(node => node.ToString())]
                    : _state.Older,
                IsLost = false,
            };
            NodeCertificate certificate;
            try
            {
                certificate = CertificateOf(joined);
            }
            catch (Exception error) when (error is CryptographicException or ArgumentException)
            {
                throw NotOurs(error);
            }
            if (!certificate.IsOf(_address))
                throw NotOurs();
            Save(joined);
            _authentication.Join(certificate, joined.Older.Select(IPAddress.Parse));
        }
    }

    /// <summary>A node is gone for good: a host at its address has to prove itself.</summary>
    public void Forget(IPAddress node) => _authentication.Forget(node);

    /// <summary>The state of a node in no fleet, with a new private key.</summary>
    private static FleetState NewState()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return new FleetState(Format, key.ExportPkcs8PrivateKeyPem(), Certificate: null, [], []);
    }

    private static NodeCertificate CertificateOf(FleetState state) => new(state.Certificate!, state.Key, state.Authorities);

    private RefusalException NotOurs(Exception? inner = null) =>
        new(
            ProblemCode.InvalidRequest,
            $"The certificate is not for {_address} and this node's key.",
            "Have the fleet key sign the node's own request (POST /v1/fleet/request); Install-VmNode does both.",
            inner
        );

    private void SaveOlder()
    {
        lock (_turn)
        {
            if (_state is not null)
                Save(_state with { Older = [.. _authentication.Older.Select(node => node.ToString())] });
        }
    }

    private void Save(FleetState state)
    {
        _state = state;
        _file.SaveSoon(state);
    }
}
