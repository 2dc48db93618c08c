using System.Net.Sockets;
using VersionManager.DataPath.Peers;

namespace VersionManager.ProxyService.Releases;

/// <summary>
/// Carries one rsync's bytes between a peer's daemon and the local socket to which rsync's command connects. The bytes pass
/// through the daemon, and not only through that command, so that the daemon knows what has arrived.
/// </summary>
internal sealed class SyncRelay : IDisposable
{
    private const int BlockLength = 128 << 10;

    // Bytes that rsync writes to a stream whose other end is gone would look like progress as long as the buffer has room.
    private const int SendRoom = 256 << 10;

    private readonly Socket _listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
    private readonly long _limit;
    private readonly Action<int> _received;
    private long _count;

    /// <summary>A relay with a socket in <paramref name="folder"/> that only root may use.</summary>
    /// <param name="folder">The folder.</param>
    /// <param name="limit">How many bytes the peer may send.</param>
    /// <param name="received">Gets the number of bytes of each block.</param>
    public SyncRelay(string folder, long limit, Action<int> received)
    {
        (_limit, _received) = (limit, received);
        Path = System.IO.Path.Combine(folder, $"{Guid.NewGuid():N}.sock");
        try
        {
            _listener.Bind(new UnixDomainSocketEndPoint(Path));
            // Nobody can connect before the socket listens.
            File.SetUnixFileMode(Path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
            _listener.Listen(1);
        }
        catch
        {
            _listener.Dispose();
            throw;
        }
    }

    /// <summary>The path of the socket.</summary>
    public string Path { get; }

    /// <summary>The bytes that came from the peer.</summary>
    public long BytesReceived => Interlocked.Read(ref _count);

    /// <summary>Whether the peer sent more than the limit, and was cut off.</summary>
    public bool IsExceeded => BytesReceived > _limit;

    /// <summary>Whether the peer ended the stream, or it broke.</summary>
    public bool PeerEnded { get; private set; }

    /// <summary>Carries bytes until the peer has sent everything, or either end is gone; throws only when cancelled.</summary>
    /// <param name="peer">The stream to the peer's daemon.</param>
    /// <param name="connected">Called when rsync's command has connected, before the first byte.</param>
    /// <param name="cancellation">Ends the stream.</param>
    public async Task CarryAsync(PeerStream peer, Action connected, CancellationToken cancellation)
    {
        peer.Socket.SendBufferSize = SendRoom;
        using Socket accepted = await _listener.AcceptAsync(cancellation);
        connected();
        await using var local = new NetworkStream(accepted, ownsSocket: false);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task up = UpAsync(local, peer, ended.Token);
        try
        {
            await DownAsync(peer, local, accepted, ended.Token);
        }
        finally
        {
            await ended.CancelAsync();
            await up;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _listener.Dispose();
        File.Delete(Path);
    }

    private async Task DownAsync(PeerStream peer, NetworkStream local, Socket end, CancellationToken cancellation)
    {
        byte[] block = new byte[BlockLength];
        while (true)
        {
            int count;
            try
            {
                count = await peer.ReadAsync(block, cancellation);
            }
            catch (IOException)
            {
                count = 0;
            }
            if (count == 0)
                break;
            Interlocked.Add(ref _count, count);
            _received(count);
            if (IsExceeded)
                return;
            try
            {
                await local.WriteAsync(block.AsMemory(0, count), cancellation);
            }
            catch (IOException)
            {
                // rsync ended, and says why itself.
                return;
            }
        }
        PeerEnded = true;
        try
        {
            end.Shutdown(SocketShutdown.Send);
        }
        catch (SocketException)
        {
            // rsync is gone too.
        }
    }

    private static async Task UpAsync(NetworkStream local, PeerStream peer, CancellationToken cancellation)
    {
        try
        {
            await local.CopyToAsync(peer, BlockLength, cancellation);
            await peer.EndSendingAsync();
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or SocketException or ObjectDisposedException)
        {
            // The other direction ends too, and reports how.
        }
    }
}
