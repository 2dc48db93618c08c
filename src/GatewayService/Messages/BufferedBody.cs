using System.Buffers;
using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;

namespace VersionManager.GatewayService.Messages;

/// <summary>A body that can be sent to several versions at once, and several times.</summary>
/// <param name="memory">Its bytes, where it is in memory.</param>
/// <param name="file">Its file; null where it is in memory.</param>
/// <param name="length">Its length in bytes.</param>
/// <param name="hash">Its SHA-256; null to compute it from memory on demand.</param>
/// <param name="share">What it takes of the room for all bodies; null for nothing.</param>
internal sealed class BufferedBody(byte[] memory, SafeFileHandle? file, long length, byte[]? hash, IDisposable? share = null)
    : IDisposable
{
    private const int ChunkLength = 64 << 10;

    /// <summary>The body of a message without one.</summary>
    public static BufferedBody Empty { get; } = new([], null, 0, null);

    /// <summary>The length in bytes.</summary>
    public long Length { get; } = length;

    /// <summary>Its SHA-256.</summary>
    public byte[] Hash => hash ?? SHA256.HashData(memory);

    /// <summary>Opens an independent reader of the whole body.</summary>
    public Stream OpenRead() => file is null ? new MemoryStream(memory, writable: false) : new HandleStream(file, Length);

    /// <summary>Sends the body, and calls <paramref name="progress"/> after every piece.</summary>
    public async Task CopyToAsync(Stream target, Action progress, CancellationToken cancellationToken)
    {
        if (file is null)
        {
            await target.WriteAsync(memory, cancellationToken);
            progress();
            return;
        }
        byte[] chunk = ArrayPool<byte>.Shared.Rent(ChunkLength);
        try
        {
            long at = 0;
            for (int read; (read = await RandomAccess.ReadAsync(file, chunk, at, cancellationToken)) > 0; at += read)
            {
                await target.WriteAsync(chunk.AsMemory(0, read), cancellationToken);
                progress();
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(chunk);
        }
    }

    /// <summary>Gives the body's room back.</summary>
    public void Dispose()
    {
        file?.Dispose();
        share?.Dispose();
    }
}
