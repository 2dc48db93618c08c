using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;

namespace VersionManager.Fleet.Releases;

/// <summary>Files of a release as the body of one request: of each the 32 bytes of its SHA-256, then its content.</summary>
internal sealed class FilesContent : HttpContent
{
    // Fills an SSH channel. Small files share a piece, since each piece is encrypted and sent by itself.
    private const int Piece = 256 * 1024;

    private readonly IReadOnlyList<ReleaseFileSource> _files;
    private readonly Action<long> _progress;
    private readonly byte[] _piece = new byte[Piece];
    private int _filled;
    private long _sent;

    /// <summary>The content of some files, which are read while they are sent.</summary>
    /// <param name="files">The files.</param>
    /// <param name="progress">Gets the number of bytes that were sent so far.</param>
    public FilesContent(IReadOnlyList<ReleaseFileSource> files, Action<long> progress)
    {
        _files = files;
        _progress = progress;
        Headers.ContentType = new MediaTypeHeaderValue("application/octet-stream");
    }

    /// <inheritdoc/>
    protected override bool TryComputeLength(out long length)
    {
        length = _files.Sum(file => SHA256.HashSizeInBytes + file.Length);
        return true;
    }

    /// <inheritdoc/>
    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    /// <inheritdoc/>
    protected override async Task SerializeToStreamAsync(
        Stream stream,
        TransportContext? context,
        CancellationToken cancellationToken
    )
    {
        foreach (ReleaseFileSource file in _files)
        {
            if (Piece - _filled < SHA256.HashSizeInBytes)
                await SendAsync(stream, cancellationToken).ConfigureAwait(false);
            Convert.FromHexString(file.Sha256).CopyTo(_piece, _filled);
            _filled += SHA256.HashSizeInBytes;
            using SafeFileHandle content = File.OpenHandle(file.Path);
            for (long at = 0; at < file.Length; )
            {
                if (_filled == Piece)
                    await SendAsync(stream, cancellationToken).ConfigureAwait(false);
                int wanted = (int)Math.Min(file.Length - at, Piece - _filled),
                    read = RandomAccess.Read(content, _piece.AsSpan(_filled, wanted), at);
                if (read == 0)
                    throw file.Changed($"it became shorter while it was sent: {file.Length - at} bytes are missing");
                _filled += read;
                at += read;
            }
        }
        await SendAsync(stream, cancellationToken).ConfigureAwait(false);
    }

    private async Task SendAsync(Stream stream, CancellationToken cancellation)
    {
        await stream.WriteAsync(_piece.AsMemory(0, _filled), cancellation).ConfigureAwait(false);
        _sent += _filled;
        _filled = 0;
        _progress(_sent);
    }
}
