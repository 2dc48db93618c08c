using System.Net.Security;
using System.Net.Sockets;
using static Tmds.Linux.LibC;

namespace VersionManager.DataPath.Peers;

/// <summary>A stream between two daemons. It owns its socket.</summary>
public sealed class PeerStream : Stream
{
    private readonly Stream _stream;
    private readonly Socket? _socket;
    private readonly Action _endSending;
    private ReadOnlyMemory<byte> _already;

    /// <summary>A stream that anybody on the way can read and change.</summary>
    /// <param name="socket">The connection.</param>
    /// <param name="already">The bytes that were received before; reading begins with them.</param>
    public PeerStream(Socket socket, ReadOnlyMemory<byte> already)
        : this(socket, new NetworkStream(socket, ownsSocket: true), already) { }

    /// <param name="socket">The connection.</param>
    /// <param name="stream">Its bytes, as TLS or as they are; owns the connection.</param>
    /// <param name="already">The bytes that were received before; reading begins with them.</param>
    internal PeerStream(Socket socket, Stream stream, ReadOnlyMemory<byte> already)
        : this(stream, () => socket.Shutdown(SocketShutdown.Send)) => (_socket, _already) = (socket, already);

    /// <summary>A stream without a connection, between daemons in one process.</summary>
    /// <param name="stream">Its bytes.</param>
    /// <param name="endSending">Half-closes it.</param>
    internal PeerStream(Stream stream, Action endSending) => (_stream, _endSending) = (stream, endSending);

    /// <summary>The connection, for its options.</summary>
    public Socket Socket => _socket ?? throw new InvalidOperationException("The stream has no connection.");

    /// <inheritdoc/>
    public override bool CanRead => true;

    /// <summary>Whether the peer is accepted only because it was one before the fleet had a key. It may be a stranger.</summary>
    public bool IsUncertified { get; init; }

    /// <inheritdoc/>
    public override bool CanWrite => true;

    /// <inheritdoc/>
    public override bool CanSeek => false;

    /// <inheritdoc/>
    public override long Length => throw new NotSupportedException();

    /// <inheritdoc/>
    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Makes reads and writes fail once the peer's host has rebooted, or has been silent for a while.</summary>
    public void EnableKeepAlive(TimeSpan timeout)
    {
        // TCP_USER_TIMEOUT of linux/tcp.h.
        if (_socket is not { } socket)
            return;
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 10);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 5);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 4);
        socket.SetRawSocketOption(
            (int)SocketOptionLevel.Tcp,
            TCP_USER_TIMEOUT,
            BitConverter.GetBytes((int)timeout.TotalMilliseconds)
        );
    }

    /// <summary>Half-closes: the peer reads the end of the stream, and may go on sending.</summary>
    /// <exception cref="SocketException">The connection has ended.</exception>
    /// <exception cref="IOException">The connection has ended.</exception>
    public async Task EndSendingAsync()
    {
        // The end that TLS announces cannot be forged on the way.
        if (_stream is SslStream secured)
            await secured.ShutdownAsync();
        _endSending();
    }

    /// <inheritdoc/>
    public override int Read(Span<byte> buffer) => _already.IsEmpty ? _stream.Read(buffer) : Take(buffer);

    /// <inheritdoc/>
    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    /// <inheritdoc/>
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _already.IsEmpty ? _stream.ReadAsync(buffer, cancellationToken) : ValueTask.FromResult(Take(buffer.Span));

    /// <inheritdoc/>
    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    /// <inheritdoc/>
    public override void Write(ReadOnlySpan<byte> buffer) => _stream.Write(buffer);

    /// <inheritdoc/>
    public override void Write(byte[] buffer, int offset, int count) => _stream.Write(buffer, offset, count);

    /// <inheritdoc/>
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        _stream.WriteAsync(buffer, cancellationToken);

    /// <inheritdoc/>
    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        _stream.WriteAsync(buffer, offset, count, cancellationToken);

    /// <inheritdoc/>
    public override void Flush() => _stream.Flush();

    /// <inheritdoc/>
    public override Task FlushAsync(CancellationToken cancellationToken) => _stream.FlushAsync(cancellationToken);

    /// <inheritdoc/>
    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    /// <inheritdoc/>
    public override void SetLength(long value) => throw new NotSupportedException();

    /// <inheritdoc/>
    public override async ValueTask DisposeAsync()
    {
        await _stream.DisposeAsync();
        await base.DisposeAsync();
    }

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _stream.Dispose();
        base.Dispose(disposing);
    }

    private int Take(Span<byte> buffer)
    {
        int count = Math.Min(buffer.Length, _already.Length);
        _already.Span[..count].CopyTo(buffer);
        _already = _already[count..];
        return count;
    }
}
