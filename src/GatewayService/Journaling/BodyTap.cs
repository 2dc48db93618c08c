using System.Buffers;
using VersionManager.GatewayService.Messages;

namespace VersionManager.GatewayService.Journaling;

/// <summary>Passes a body through, and keeps its start.</summary>
/// <param name="inner">The server's stream, which it does not own.</param>
/// <param name="writing">Called before each write or flush.</param>
internal sealed class BodyTap(Stream inner, Action? writing = null) : TeeStream
{
    /// <summary>The bytes that are kept.</summary>
    public const int Limit = 64 << 10;

    private readonly ArrayBufferWriter<byte> _start = new();
    private long _total;
    private bool _hasEnded;

    public override bool CanRead => inner.CanRead;

    public override bool CanWrite => inner.CanWrite;

    /// <summary>What has passed so far.</summary>
    /// <param name="length">The body's declared length; null for none.</param>
    /// <param name="hasEnded">Whether a body without a declared length is known to have ended.</param>
    public CapturedBody Take(long? length, bool hasEnded)
    {
        lock (_start)
            return new(
                _start.WrittenSpan.ToArray(),
                _total <= Limit && (length is null ? hasEnded || _hasEnded : _total == length)
            );
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        int read = await inner.ReadAsync(buffer, cancellationToken);
        _hasEnded |= read == 0 && !buffer.IsEmpty;
        Keep(buffer.Span[..read]);
        return read;
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        writing?.Invoke();
        Keep(buffer.Span);
        return inner.WriteAsync(buffer, cancellationToken);
    }

    public override Task FlushAsync(CancellationToken cancellationToken)
    {
        writing?.Invoke();
        return inner.FlushAsync(cancellationToken);
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override void Flush() => inner.Flush();

    private void Keep(ReadOnlySpan<byte> bytes)
    {
        lock (_start)
        {
            _start.Write(bytes[..Math.Min(bytes.Length, Limit - _start.WrittenCount)]);
            _total += bytes.Length;
        }
    }
}
