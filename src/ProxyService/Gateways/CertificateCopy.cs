using System.Text;
using VersionManager.Contracts.Control;
using VersionManager.Kernel.Files;
using VersionManager.Kernel.Users;
using VersionManager.Storage;

namespace VersionManager.ProxyService.Gateways;

/// <summary>
/// The last good certificate and key of one gateway, in a file that only its user can read. The operator's files are usually
/// readable only by root, and may be half-written just when the gateway restarts. One caller at a time may change it.
/// </summary>
/// <param name="https">The operator's files.</param>
/// <param name="path">The copy, in a folder that only root can change.</param>
/// <param name="user">The gateway's user.</param>
/// <param name="clock">The clock by which certificates expire.</param>
internal sealed class CertificateCopy(HttpsSettings https, string path, string user, TimeProvider clock)
{
    private readonly CertificateFiles _source = new(https.CertificatePath, https.KeyPath);
    private readonly CertificateFiles _copy = new(path, path);

    /// <summary>The content of the copy; null while there is no usable one.</summary>
    public CertificatePair? Current { get; private set; }

    /// <summary>Why the operator's files were rejected; null if they are fine.</summary>
    public string? Problem { get; private set; }

    /// <summary>Copies the operator's files now.</summary>
    /// <exception cref="IOException">They are unusable, or the copy cannot be written; it is unchanged.</exception>
    public void Install() => Store(_source.Read());

    /// <summary>Copies the operator's files if they have changed and settled, or if the copy is lost.</summary>
    public void Update()
    {
        Current = ReadCopy();
        try
        {
            if ((Current is null ? _source.Read() : _source.ReadIfSettled()) is { } pair)
                Store(pair);
        }
        catch (IOException e)
        {
            Problem = e.Message;
        }
    }

    private CertificatePair? ReadCopy()
    {
        try
        {
            return _copy.Read();
        }
        catch (CertificateFileException)
        {
            return null;
        }
    }

    private void Store(CertificatePair pair)
    {
        DateTimeOffset now = clock.GetUtcNow();
        if (now > pair.NotAfter)
            throw new CertificateFileException($"{https.CertificatePath} expired at {pair.NotAfter:u}.");
        if (now < pair.NotBefore)
            throw new CertificateFileException($"{https.CertificatePath} is not valid before {pair.NotBefore:u}.");
        if (pair != Current)
        {
            string staged = path + ".staged";
            AtomicFile.Write(staged, Encoding.ASCII.GetBytes(pair.Pem));
            if (HostUser.Find(user) is { } owner)
                FileOwner.TryGive(staged, owner.Id, owner.Group);
            DurableRename.File(staged, path);
        }
        (Current, Problem) = (pair, null);
    }
}
