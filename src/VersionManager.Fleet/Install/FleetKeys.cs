using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;

namespace VersionManager.Fleet.Install;

/// <summary>A fleet's key, which signs the certificates by which its nodes know each other, and the keys that it
/// replaces.</summary>
/// <remarks>A file has the key and its own certificate, in PEM. Neither grows old: another key ends them.</remarks>
internal sealed class FleetKeys
{
    private const int SerialLength = 16;

    private static readonly DateTimeOffset Never = new(9999, 12, 31, 23, 59, 59, TimeSpan.Zero);

    private readonly string _key;
    private readonly string[] _authorities;

    private FleetKeys(string key, string[] authorities) => (_key, _authorities) = (key, authorities);

    /// <summary>The fingerprints of the keys, as nodes tell them.</summary>
    public IReadOnlyList<string> Fingerprints => [.. _authorities.Select(FleetFingerprint.Of)];

    /// <summary>Makes the key, and a private folder for it, unless the file exists. Returns whether this call made it.</summary>
    /// <exception cref="IOException">The file cannot be written.</exception>
    public static bool Ensure(string path)
    {
        if (File.Exists(path))
            return false;
        string folder = Path.GetDirectoryName(path)!;
        if (OperatingSystem.IsWindows())
            Directory.CreateDirectory(folder);
        else
            Directory.CreateDirectory(folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        // Other processes must see a whole key or none, and all the same one. File.Move can replace a file that appears
        // meanwhile, so they take turns.
        using FileStream turn = Lock(path + ".lock");
        if (File.Exists(path))
            return false;
        File.Delete(path + ".new");
        Create(path + ".new");
        File.Move(path + ".new", path);
        return true;
    }

    /// <summary>Makes a new key in a new file, which only its owner can read.</summary>
    /// <exception cref="IOException">The file exists already, or cannot be written.</exception>
    public static VmFleetKey Create(string path)
    {
        FleetKeys keys = Generate();
        FileStreamOptions options = new() { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        using (FileStream file = new(path, options))
        {
            file.Write(Encoding.ASCII.GetBytes(keys._key));
            file.Flush(flushToDisk: true);
        }
        return new VmFleetKey(path, keys.Fingerprints[0]);
    }

    /// <summary>Makes a new key that exists only in memory.</summary>
    public static FleetKeys Generate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = new("CN=VersionManager fleet", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, true, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, true));
        using X509Certificate2 certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow, Never);
        string authority = certificate.ExportCertificatePem();
        return new FleetKeys($"{authority}\n{key.ExportPkcs8PrivateKeyPem()}\n", [authority]);
    }

    /// <summary>Reads key files: nodes get certificates of the first, and also accept those of the others.</summary>
    /// <exception cref="IOException">A file cannot be read.</exception>
    /// <exception cref="InvalidDataException">A file has no fleet key.</exception>
    public static FleetKeys Load(IEnumerable<string> paths)
    {
        string[] texts = [.. paths.Select(path => CheckedText(path))];
        return new FleetKeys(texts[0], [.. texts.Select(CertificateOf)]);
    }

    /// <summary>Signs a node's request.</summary>
    /// <param name="request">The request in PEM (PKCS #10, RFC 2986), as the node made it.</param>
    /// <param name="address">The node's address, for which its certificate is good.</param>
    /// <exception cref="CryptographicException">The request is malformed.</exception>
    public JoinFleetRequest Sign(string request, IPAddress address)
    {
        using X509Certificate2 authority = X509Certificate2.CreateFromPem(_key, _key);
        PublicKey node = CertificateRequest.LoadSigningRequestPem(request, HashAlgorithmName.SHA256).PublicKey;
        CertificateRequest certified = new(new X500DistinguishedName($"CN={address}"), node, HashAlgorithmName.SHA256);
        SubjectAlternativeNameBuilder names = new();
        names.AddIpAddress(address);
        certified.CertificateExtensions.Add(names.Build());
        using X509Certificate2 certificate = certified.Create(
            authority,
            authority.NotBefore,
            authority.NotAfter,
            RandomNumberGenerator.GetBytes(SerialLength)
        );
        return new JoinFleetRequest(certificate.ExportCertificatePem(), _authorities);
    }

    /// <summary>Gives a running daemon its certificate, without a restart.</summary>
    public async Task JoinAsync(VmNode node, CancellationToken cancellation)
    {
        string request = await node.InstallClient.RequestCertificateAsync(cancellation).ConfigureAwait(false);
        await node
            .InstallClient.JoinFleetAsync(Sign(request, IPAddress.Parse(node.IPAddress!)), cancellation)
            .ConfigureAwait(false);
        await node.RefreshAsync(cancellation).ConfigureAwait(false);
    }

    // The file is deleted only after the key exists, so a process that still locks the deleted file finds the key.
    private static FileStream Lock(string path)
    {
        const int Attempts = 200;
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return new(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None, 0, FileOptions.DeleteOnClose);
            }
            catch (IOException) when (attempt < Attempts)
            {
                Thread.Sleep(TimeSpan.FromMilliseconds(25));
            }
        }
    }

    private static string CheckedText(string path)
    {
        string text = TextFile.DecodeTrimmed(InputFile.Read(path));
        try
        {
            using X509Certificate2 certificate = X509Certificate2.CreateFromPem(text, text);
            return text;
        }
        catch (Exception error) when (error is CryptographicException or ArgumentException)
        {
            throw new InvalidDataException($"'{path}' is not a fleet key. New-VmFleetKey makes one.", error);
        }
    }

    private static string CertificateOf(string text)
    {
        using X509Certificate2 certificate = X509Certificate2.CreateFromPem(text);
        return certificate.ExportCertificatePem();
    }
}
