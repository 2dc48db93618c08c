using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace VersionManager.Storage;

/// <summary>Reads PEM files that another program may be replacing at the same time. Not thread-safe.</summary>
/// <param name="certificatePath">The server's certificate, followed by its chain.</param>
/// <param name="keyPath">The private key; it may be the same file.</param>
public sealed class CertificateFiles(string certificatePath, string keyPath)
{
    private const int MaxBytes = 1 << 20;

    private (string Certificates, string Key) _text = ("", "");
    private CertificatePair? _parsed;

    /// <summary>Reads and checks the files.</summary>
    /// <exception cref="CertificateFileException">They are unusable.</exception>
    public CertificatePair Read()
    {
        Refresh();
        return _parsed ??= Parse();
    }

    /// <summary>Like <see cref="Read"/>, but returns null if the files have changed since the last call: a chain that is only
    /// partly written can look complete.</summary>
    /// <exception cref="CertificateFileException">They are unusable.</exception>
    public CertificatePair? ReadIfSettled() => Refresh() ? null : _parsed ??= Parse();

    // Compares the content, because copying a file or changing a link can preserve its time and size.
    private bool Refresh()
    {
        (string, string) text = (ReadText(certificatePath), ReadText(keyPath));
        if (text == _text)
            return false;
        (_text, _parsed) = (text, null);
        return true;
    }

    private CertificatePair Parse()
    {
        List<string> chain = Blocks(certificatePath, _text.Certificates, "CERTIFICATE");
        if (chain.Count == 0)
            throw Unusable(certificatePath, "has no PEM certificate. Convert DER or PKCS #12 files with openssl");
        if (_text.Key.Contains("ENCRYPTED", StringComparison.Ordinal))
            throw Unusable(keyPath, "is encrypted. Remove the passphrase with `openssl pkey`");
        if (Blocks(keyPath, _text.Key, "PRIVATE KEY") is not [string key, ..])
            throw Unusable(keyPath, "has no PEM private key. Name the file that has the key");
        CheckCertificates(chain);
        try
        {
            using var leaf = X509Certificate2.CreateFromPem(chain[0], key);
            string name = leaf.GetNameInfo(X509NameType.DnsName, forIssuer: false);
            return new CertificatePair(string.Join('\n', [.. chain, key]), name, leaf.Thumbprint, leaf.NotBefore, leaf.NotAfter);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw Unusable(keyPath, $"does not have the key of the first certificate in {certificatePath}");
        }
    }

    private void CheckCertificates(List<string> chain)
    {
        try
        {
            foreach (string issuer in chain.Skip(1))
                X509Certificate2.CreateFromPem(issuer).Dispose();
            using var leaf = X509Certificate2.CreateFromPem(chain[0]);
            using RSA? rsa = leaf.GetRSAPublicKey();
            using ECDsa? ecdsa = leaf.GetECDsaPublicKey();
            // Other keys would fail every handshake.
            if (rsa is not { KeySize: >= 2048 } && ecdsa is not { KeySize: >= 256 })
                throw Unusable(certificatePath, "needs an RSA key of at least 2048 bits or an ECDSA key of at least 256 bits");
        }
        catch (CryptographicException)
        {
            throw Unusable(certificatePath, "has a damaged certificate");
        }
    }

    private static List<string> Blocks(string path, ReadOnlySpan<char> text, string labelSuffix)
    {
        var blocks = new List<string>();
        int unfinished = text.Count("-----BEGIN");
        for (; PemEncoding.TryFind(text, out PemFields block); text = text[block.Location.End..])
        {
            unfinished--;
            if (text[block.Label].EndsWith(labelSuffix, StringComparison.Ordinal))
                blocks.Add(text[block.Location].ToString());
        }
        return unfinished > 0 || text.TrimStart() is ['-', ..] ? throw Unusable(path, "is incomplete or damaged") : blocks;
    }

    private static string ReadText(string path)
    {
        if (Directory.Exists(path))
            throw Unusable(path, "is a folder. Name the PEM file in it");
        try
        {
            return RegularFile.ReadText(path, MaxBytes);
        }
        catch (FileNotFoundException)
        {
            throw Unusable(path, "does not exist");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Unusable(path, "cannot be read: " + e.Message.TrimEnd('.'));
        }
    }

    private static CertificateFileException Unusable(string path, string reason) => new($"{path} {reason}.");
}
