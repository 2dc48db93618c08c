using System.Diagnostics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using VersionManager.GatewayFakes;
using VersionManager.Storage;

namespace VersionManager.GatewayService.Tests.Tls;

public sealed class CertificateFilesTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("vmgw-").FullName;
    private readonly (string Chain, string Key) _good = TestAuthority.Issue();

    private string ChainPath => Path.Combine(_folder, "chain.pem");

    private string KeyPath => Path.Combine(_folder, "key.pem");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public void Read_OneFileWithBomCrlfAndComments_IsTheSamePair(string encoding)
    {
        CertificatePair expected = Write(_good.Chain, _good.Key).Read();
        File.WriteAllText(
            KeyPath,
            $"{_good.Key}\nsubject=shop\n{_good.Chain}".ReplaceLineEndings("\r\n"),
            Encoding.GetEncoding(encoding)
        );

        CertificatePair pair = new CertificateFiles(KeyPath, KeyPath).Read();

        Assert.Equal(expected.Thumbprint, pair.Thumbprint);
        Assert.Single(pair.CreateContext().IntermediateCertificates);
    }

    [Fact]
    public void Read_ChainCutInsideACertificate_IsRejected()
    {
        for (int length = 0; length < _good.Chain.Length; length++)
        {
            string part = _good.Chain[..length];
            if (!part.TrimEnd().EndsWith("END CERTIFICATE-----", StringComparison.Ordinal))
                AssertRejected(ChainPath, Write(part, _good.Key));
        }
    }

    [Fact]
    public void ReadIfSettled_AfterAChange_WaitsForASecondReading()
    {
        CertificateFiles files = Write(_good.Chain, _good.Key);
        CertificatePair first = files.Read();
        (string chain, string key) = TestAuthority.Issue();
        Write(chain, key);

        Assert.Null(files.ReadIfSettled());
        Assert.NotEqual(first.Thumbprint, files.ReadIfSettled()!.Thumbprint);
    }

    [Fact]
    public void Read_UnusableContent_NamesTheCause()
    {
        using var weak = RSA.Create(1024);
        var request = new CertificateRequest("CN=weak", weak, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        using X509Certificate2 certificate = request.CreateSelfSigned(DateTime.Now, DateTime.Now.AddDays(1));
        var encryption = new PbeParameters(PbeEncryptionAlgorithm.Aes128Cbc, HashAlgorithmName.SHA256, 1);

        AssertRejected("key.pem does not have the key", Write(_good.Chain, TestAuthority.Issue().Key));
        AssertRejected("key.pem does not have the key", Write(_good.Chain, weak.ExportRSAPrivateKeyPem()));
        AssertRejected("key.pem is encrypted", Write(_good.Chain, weak.ExportEncryptedPkcs8PrivateKeyPem("x", encryption)));
        AssertRejected("key.pem has no PEM private key", Write(_good.Chain, _good.Chain));
        AssertRejected("chain.pem has no PEM certificate", Write(_good.Key, _good.Chain));
        AssertRejected("damaged certificate", Write(_good.Chain + PemEncoding.WriteString("CERTIFICATE", "no"u8), _good.Key));
        AssertRejected("2048 bits", Write(certificate.ExportCertificatePem(), weak.ExportRSAPrivateKeyPem()));
        AssertRejected("larger than", Write(new string('x', 2 << 20), _good.Key));
    }

    [Fact]
    public void Read_NoRegularFile_NamesTheCause()
    {
        AssertRejected("chain.pem does not exist", new CertificateFiles(ChainPath, KeyPath));
        AssertRejected("is a folder", new CertificateFiles(_folder, KeyPath));
        using Process mkfifo = Process.Start("mkfifo", [ChainPath]);
        mkfifo.WaitForExit();
        AssertRejected("not a regular file", new CertificateFiles(ChainPath, KeyPath));
    }

    private static void AssertRejected(string cause, CertificateFiles files) =>
        Assert.Contains(cause, Assert.Throws<CertificateFileException>(files.Read).Message, StringComparison.Ordinal);

    private CertificateFiles Write(string chain, string key)
    {
        File.WriteAllText(ChainPath, chain);
        File.WriteAllText(KeyPath, key);
        return new CertificateFiles(ChainPath, KeyPath);
    }
}
