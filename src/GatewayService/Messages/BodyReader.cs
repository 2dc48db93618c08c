using System.Buffers;
using System.IO.Pipelines;
using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;

namespace VersionManager.GatewayService.Messages;

/// <summary>Reads bodies into memory or a file.</summary>
/// <param name="folder">The folder of the files. They have no name, so that a crash leaves nothing behind.</param>
/// <param name="options">The limits.</param>
internal sealed class BodyReader(string folder, BodyOptions options)
{
    private const int ChunkLength = 64 << 10;

    private readonly BodyRoom _room = new(options);

    /// <summary>The largest body that is read, in bytes.</summary>
    public long Limit => options.Largest;

    /// <summary>Takes a small body that has already arrived in full; null for any other.</summary>
    /// <exception cref="NoRoomForBodyException">Other bodies take all the space.</exception>
    public BufferedBody? TryTake(HttpRequest request)
    {
        bool fits = request.ContentLength <= Math.Min(options.Memory, options.Largest) && !_room.IsMemoryFull;
        if (!fits || !request.BodyReader.TryRead(out ReadResult read))
            return null;
        byte[]? bytes = read.IsCompleted ? read.Buffer.ToArray() : null;
        request.BodyReader.AdvanceTo(bytes is null ? read.Buffer.Start : read.Buffer.End);
        if (bytes is null)
            return null;
        var share = new BodyRoom.Share(_room);
        try
        {
            share.Grow(bytes.Length);
            return new BufferedBody(bytes, null, bytes.Length, null, share);
        }
        catch (NoRoomForBodyException)
        {
            share.Dispose();
            throw;
        }
    }

    /// <summary>Reads <paramref name="source"/> to its end.</summary>
    /// <param name="source">The sender's bytes.</param>
    /// <param name="expected">The length that the sender announced; null when it announced none.</param>
    /// <param name="cancellationToken">Cancelled when the sender leaves.</param>
    /// <returns>The body; null when it is larger than <see cref="Limit"/>.</returns>
    /// <exception cref="NoRoomForBodyException">Other bodies take all the room.</exception>
    public async Task<BufferedBody?> ReadAsync(Stream source, long? expected, CancellationToken cancellationToken)
    {
        if (expected > options.Largest)
            return null;
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var memory = new MemoryStream(expected <= options.Memory ? (int)expected : 0);
        byte[] chunk = ArrayPool<byte>.Shared.Rent(ChunkLength);
        SafeFileHandle? file = null;
        var share = new BodyRoom.Share(_room);
        long length = 0;
        try
        {
            for (int read; (read = await source.ReadAsync(chunk, cancellationToken)) > 0; length += read)
            {
                if (length + read > options.Largest)
                {
                    file?.Dispose();
                    share.Dispose();
                    return null;
                }
                share.Grow(read);
                hash.AppendData(chunk, 0, read);
                if (file is null && (length + read > options.Memory || _room.IsMemoryFull))
                {
                    file = CreateFile();
                    await RandomAccess.WriteAsync(file, memory.GetBuffer().AsMemory(0, (int)length), 0, cancellationToken);
                    memory = new MemoryStream();
                    share.LeaveMemory();
                }
                if (file is null)
                    memory.Write(chunk, 0, read);
                else
                    await RandomAccess.WriteAsync(file, chunk.AsMemory(0, read), length, cancellationToken);
            }
            return new BufferedBody(memory.ToArray(), file, length, hash.GetHashAndReset(), share);
        }
        catch
        {
            file?.Dispose();
            share.Dispose();
            throw;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(chunk);
        }
    }

    private SafeFileHandle CreateFile()
    {
        string path = Path.Combine(folder, Path.GetRandomFileName());
        SafeFileHandle file = File.OpenHandle(
            path,
            FileMode.CreateNew,
            FileAccess.ReadWrite,
            FileShare.Delete,
            FileOptions.Asynchronous
        );
        File.Delete(path);
        return file;
    }
}
