using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using VersionManager.Contracts;

namespace VersionManager.Fleet.Install;

/// <summary>Reads certificates and keys for nodes. Anything else in the files, such as a CA's key, is left out.</summary>
internal static class PemFiles
{
    /// <exception cref="InvalidDataException">The file has no usable certificate.</exception>
    public static string ReadCertificates(string path)
    {
        string text = ReadText(path);
        var certificates = new X509Certificate2Collection();
        try
        {
            certificates.ImportFromPem(text);
        }
        catch (CryptographicException error)
        {
            throw new InvalidDataException($"{path} has a damaged certificate.", error);
        }
        if (certificates.Count < text.AsSpan().Count("-----BEGIN CERTIFICATE-----"))
            throw new InvalidDataException($"{path} has an incomplete certificate.");
        return certificates.Count > 0
            ? certificates.ExportCertificatePems() + "\n"
            : throw new InvalidDataException($"{path} has no PEM certificate. Convert DER or PKCS #12 files with openssl.");
    }

    /// <summary>A certificate, its chain and its key as one PEM text.</summary>
    /// <exception cref="InvalidDataException">One is missing, or they do not match.</exception>
    public static string ReadPair(string certificatePath, string keyPath)
    {
        string certificates = ReadCertificates(certificatePath);
        string key = ReadKey(keyPath);
        try
        {
            X509Certificate2.CreateFromPem(certificates, key).Dispose();
            return certificates + key;
        }
        catch (Exception error) when (error is CryptographicException or ArgumentException)
        {
            throw new InvalidDataException($"{keyPath} is not the RSA or ECDSA key of {certificatePath}.", error);
        }
    }

    private static string ReadKey(string path)
    {
        string text = ReadText(path);
        if (text.Contains("ENCRYPTED", StringComparison.Ordinal))
            throw new InvalidDataException($"{path} is encrypted. Remove the passphrase with 'openssl pkey'.");
        for (; PemEncoding.TryFind(text, out PemFields block); text = text[block.Location.End..])
        {
            if (text[block.Label].EndsWith("PRIVATE KEY", StringComparison.Ordinal))
                return text[block.Location].ReplaceLineEndings("\n") + "\n";
        }
        throw new InvalidDataException($"{path} has no PEM private key. Name the file that has the key.");
    }

    private static string ReadText(string path) =>
        TextFile.ReadText(path) is { Length: > 0 } text ? text : throw new InvalidDataException($"{path} is empty.");
}
