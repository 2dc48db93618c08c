using Renci.SshNet;
using Renci.SshNet.Common;
using Renci.SshNet.Security;
using VersionManager.Contracts;

namespace VersionManager.Fleet.Ssh;

/// <summary>Checks a host's key against known_hosts, while one connection is opened.</summary>
internal sealed class HostKeyCheck
{
    private readonly SshHostSettings _settings;
    private readonly KnownHosts _known;
    private readonly string _name;
    private readonly string _nameWithoutPort;
    private readonly HostCertificateCheck _certificates;
    private (string Type, byte[] Key)? _new;
    private Certificate? _unaccepted;
    private string? _certificateProblem;

    private HostKeyCheck(SshHostSettings settings, KnownHosts known)
    {
        _settings = settings;
        _known = known;
        _name = settings.HostKeyAlias ?? KnownHosts.NameOf(settings.HostName, settings.Port);
        _nameWithoutPort = settings.HostKeyAlias ?? settings.HostName;
        _certificates = new(
            [.. known.MarkedFor(_name).Union(known.MarkedFor(_nameWithoutPort))],
            _nameWithoutPort,
            settings.HasRevocationList
        );
    }

    /// <summary>Why the key was refused; null when it was not.</summary>
    public (NodeErrorKind Kind, string Message)? Refusal { get; private set; }

    /// <summary>Reads the known_hosts files that <paramref name="settings"/> name.</summary>
    /// <exception cref="NodeException">A file is too large.</exception>
    public static HostKeyCheck For(SshHostSettings settings)
    {
        try
        {
            return new(settings, KnownHosts.Load(settings.KnownHostsFiles));
        }
        catch (FileLimitException error)
        {
            throw NodeErrorKind.SshConfigInvalid.At(settings.Alias, error.Message, error);
        }
    }

    /// <summary>Makes the connection ask first for a certificate, if one can be checked, and then for keys of the known
    /// types.</summary>
    public void Prefer(ConnectionInfo info)
    {
        IReadOnlyCollection<string> known = _known.KeyTypesOf(_name) is { Count: > 0 } types
            ? types
            : _known.KeyTypesOf(_nameWithoutPort);
        bool asksForCertificate = _certificates.IsRelevant && _certificateProblem is null;
        KeyValuePair<string, Func<byte[], KeyHostAlgorithm>>[] algorithms =
        [
            .. info
                .HostKeyAlgorithms.Where(a => asksForCertificate || !IsCertificate(a.Key))
                .OrderBy(a => !IsCertificate(a.Key))
                .ThenBy(a => !known.Contains(KeyType(a.Key))),
        ];
        info.HostKeyAlgorithms.Clear();
        foreach ((string name, Func<byte[], KeyHostAlgorithm> create) in algorithms)
            info.HostKeyAlgorithms.Add(name, data => Observe(create(data)));
    }

    /// <summary>After a failed attempt: whether a certificate was the cause, so that the host's plain key decides, as in
    /// ssh.</summary>
    public bool FallBackToPlainKey()
    {
        if (_unaccepted is not { } certificate || IsRevoked(certificate))
            return false;
        _unaccepted = null;
        _certificateProblem = _certificates.FindProblem(certificate) ?? "has a signature that cannot be verified";
        return true;
    }

    /// <summary>Whether the connection may go on.</summary>
    public bool Accept(HostKeyEventArgs shown)
    {
        if (shown.Certificate is { } certificate)
            return Accept(certificate);
        string type = KeyType(shown.HostKeyName),
            print = $"{type} SHA256:{shown.FingerPrintSHA256}",
            rejected = _certificateProblem is null ? "" : $"its host certificate {_certificateProblem}, and ";
        (HostKeyVerdict verdict, string? place) = Judge(type, shown.HostKey);
        switch (verdict)
        {
            case HostKeyVerdict.Known:
                return true;
            case HostKeyVerdict.Unknown when _settings.HostKeyPolicy == HostKeyPolicy.AcceptNew:
                _new = (type, shown.HostKey);
                return true;
            case HostKeyVerdict.Unknown:
                Refusal = (
                    NodeErrorKind.HostKeyUnknown,
                    $"{rejected}its host key ({print}) is not in {string.Join(" or ", _settings.KnownHostsFiles)}. "
                        + "Compare the fingerprint with the host's own "
                        + "(ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub there), then add it with "
                        + $"'ssh-keyscan -p {_settings.Port} {_settings.HostName} >> {(_settings.KnownHostsFiles is [string first, ..] ? first : "~/.ssh/known_hosts")}', or connect with -AcceptNewHostKey."
                );
                return false;
            case HostKeyVerdict.Revoked:
                Refusal = (
                    NodeErrorKind.HostKeyRevoked,
                    $"its host key ({print}) is marked as revoked at {place}. Do not connect before its administrator has made a new one."
                );
                return false;
            default:
                Refusal = (
                    NodeErrorKind.HostKeyMismatch,
                    $"{rejected}its host key ({print}) is not the one at {place}. "
                        + "Either the host was reinstalled, or somebody intercepts the connection. "
                        + $"If you know that it was reinstalled, remove the old key with 'ssh-keygen -R {_name}' and add the new one."
                );
                return false;
        }
    }

    /// <summary>Saves a key that was accepted as new, now that the connection is open.</summary>
    public void Remember()
    {
        if (_new is (string type, byte[] key) && _settings.KnownHostsFiles is [string file, ..])
            KnownHosts.Append(file, _name, type, key);
    }

    private bool Accept(Certificate certificate)
    {
        (string type, byte[] key) = HostCertificateCheck.KeyOf(certificate);
        if (IsRevoked(certificate))
            return false;
        if (_certificates.FindProblem(certificate) is not null && Judge(type, key).Verdict != HostKeyVerdict.Known)
            return false;
        _unaccepted = null;
        return true;
    }

    private bool IsRevoked(Certificate certificate)
    {
        if (_certificates.FindRevocation(certificate) is not { } place)
            return false;
        Refusal = (
            NodeErrorKind.HostKeyRevoked,
            $"its host key, or the authority that certified it, is marked as revoked at {place}. "
                + "Do not connect before its administrator has replaced it."
        );
        return true;
    }

    private (HostKeyVerdict Verdict, string? Place) Judge(string type, byte[] key)
    {
        (HostKeyVerdict Verdict, string? Place) withPort = _known.Judge(_name, type, key);
        // ssh, too, takes a key that is known without the port. Another key there may be that of the server at port 22.
        return
            withPort.Verdict == HostKeyVerdict.Unknown
            && _known.Judge(_nameWithoutPort, type, key) is { Verdict: HostKeyVerdict.Known or HostKeyVerdict.Revoked } without
            ? without
            : withPort;
    }

    // SSH.NET rejects an expired certificate before it asks Accept, and gives no reason.
    private KeyHostAlgorithm Observe(KeyHostAlgorithm shown)
    {
        if (shown is CertificateHostAlgorithm certified)
        {
            HostCertificateCheck.RepairKey(certified);
            _unaccepted = certified.Certificate;
        }
        return shown;
    }

    private static bool IsCertificate(string algorithm) => algorithm.EndsWith(UserCertificate.Suffix, StringComparison.Ordinal);

    // RSA keys have several signature algorithms with names of their own, but one key type.
    private static string KeyType(string algorithm) =>
        algorithm.StartsWith("rsa-sha2-", StringComparison.Ordinal)
            ? "ssh-rsa"
            : algorithm.Replace(UserCertificate.Suffix, "", StringComparison.Ordinal);
}
