using System.Buffers.Binary;

namespace VersionManager.Contracts.Control;

/// <summary>The kinds of <see cref="CommandFrame"/>. A receiver ignores kinds that it does not know.</summary>
public enum CommandFrameKind
{
    /// <summary>The client's first frame: a <see cref="GuestCommandLine"/> as JSON.</summary>
    Command = 0,

    /// <summary>Up to 64 KiB for standard input.</summary>
    Input = 1,

    /// <summary>Closes standard input. A lost connection kills the command instead.</summary>
    InputEnd = 2,

    /// <summary>Bytes from standard output.</summary>
    Output = 3,

    /// <summary>Bytes from standard error.</summary>
    Error = 4,

    /// <summary>Acknowledges one frame of input, output or error. At most 32 may be unacknowledged in each direction.</summary>
    Ack = 5,

    /// <summary>The last frame. To the client it carries a <see cref="GuestCommandOutput"/> as JSON.</summary>
    Exit = 6,

    /// <summary>The last frame after a failure: a <see cref="Control.Problem"/> as JSON.</summary>
    Problem = 7,

    /// <summary>The new size of the terminal: columns and rows, two bytes each in big-endian order.</summary>
    Resize = 8,
}

/// <summary>A message on the connection to an attached command: one byte for the kind, four for the payload's length in
/// big-endian order, and the payload of up to 1 MiB.</summary>
/// <param name="Kind">What the payload means.</param>
/// <param name="Payload">At most <see cref="MaxPayload"/> bytes.</param>
public sealed record CommandFrame(CommandFrameKind Kind, ReadOnlyMemory<byte> Payload = default)
{
    /// <summary>The value of the HTTP header <c>Upgrade</c>.</summary>
    public const string Protocol = "vm-command";

    /// <summary>The most bytes of a stream that a sender puts into one frame.</summary>
    public const int ChunkBytes = 64 << 10;

    /// <summary>The longest payload that is accepted, in bytes.</summary>
    public const int MaxPayload = 1 << 20;

    /// <summary>How many frames of input, or of output and error, may be unacknowledged. The SSH client buffers without limit,
    /// so the connection itself cannot slow a sender down.</summary>
    public const int Window = 32;

    private const int HeaderBytes = 5;

    /// <summary>Reads the next frame.</summary>
    /// <exception cref="IOException">The connection has ended, or the frame is too long.</exception>
    public static CommandFrame Read(Stream connection)
    {
        byte[] header = new byte[HeaderBytes];
        connection.ReadExactly(header);
        byte[] payload = new byte[LengthIn(header)];
        connection.ReadExactly(payload);
        return new((CommandFrameKind)header[0], payload);
    }

    /// <inheritdoc cref="Read"/>
    public static async Task<CommandFrame> ReadAsync(Stream connection, CancellationToken cancellation)
    {
        byte[] header = new byte[HeaderBytes];
        await connection.ReadExactlyAsync(header, cancellation).ConfigureAwait(false);
        byte[] payload = new byte[LengthIn(header)];
        await connection.ReadExactlyAsync(payload, cancellation).ConfigureAwait(false);
        return new((CommandFrameKind)header[0], payload);
    }

    /// <summary>The frame as it is sent.</summary>
    public byte[] ToBytes()
    {
        byte[] bytes = new byte[HeaderBytes + Payload.Length];
        bytes[0] = (byte)Kind;
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(1), Payload.Length);
        Payload.CopyTo(bytes.AsMemory(HeaderBytes));
        return bytes;
    }

    private static int LengthIn(byte[] header) =>
        BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(1)) is >= 0 and <= MaxPayload and var length
            ? length
            : throw new IOException($"A frame is longer than {MaxPayload >> 20} MB.");
}
