using VersionManager.Contracts.Wire;
using VersionManager.Kernel.Native;
using VersionManager.Kernel.Sockets;
using static Tmds.Linux.LibC;

namespace VersionManager.DataPath.Routing.Tcp;

/// <summary>The first bytes of a peer's connection: its header, and what arrived behind it.</summary>
internal unsafe struct HeaderBuffer
{
    private byte* _block;
    private int _filled;
    private int _headerLength;

    /// <summary>Whether the bytes start a TLS handshake instead of a header.</summary>
    public readonly bool IsTls => *_block == PeerStreamServer.FirstOfTls;

    /// <summary>The bytes behind the header; all of them if there is no header.</summary>
    public readonly ReadOnlySpan<byte> Rest => new(_block + _headerLength, _filled - _headerLength);

    /// <summary>Reads until the header is complete or invalid, or the socket has no more bytes.</summary>
    /// <returns>Null if the connection has ended.</returns>
    public HeaderResult? Receive(StreamEnd peer, BlockPool blocks, out StreamHeader header)
    {
        header = default;
        while (peer.Readable)
        {
            if (_block == null)
                _block = blocks.Rent();
            nint count = LibC.Receive(peer.Descriptor, _block + _filled, (nuint)(TcpLoop.BlockSize - _filled), MSG_DONTWAIT);
            if (count < 0 && LibC.ShouldRetry)
            {
                peer.Readable = false;
                break;
            }

            if (count <= 0)
                return null;
            _filled += (int)count;
            if (Parse(out header) is var result and not HeaderResult.Incomplete)
                return result;
        }
        return HeaderResult.Incomplete;
    }

    /// <summary>Parses the bytes received so far.</summary>
    public HeaderResult Parse(out StreamHeader header)
    {
        HeaderResult result = StreamHeader.TryRead(new ReadOnlySpan<byte>(_block, _filled), out header, out int length);
        _headerLength = length;
        return result;
    }

    /// <summary>Gives the buffer to the direction that relays the bytes behind the header.</summary>
    public void MoveTo(StreamDirection direction)
    {
        byte* block = _block;
        _block = null;
        direction.Adopt(block, _headerLength, _filled - _headerLength);
    }

    /// <summary>Returns the buffer to its pool, unless it was moved.</summary>
    public void Release(BlockPool blocks)
    {
        if (_block != null)
            blocks.Return(_block);
        _block = null;
    }
}
