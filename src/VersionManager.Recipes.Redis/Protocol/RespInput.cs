using RESPite.Messages;
using VersionManager.Recipes.Os;

namespace VersionManager.Recipes.Redis.Protocol;

/// <summary>Reads the messages of a connection, or the commands of an append-only file.</summary>
internal sealed class RespInput(Stream stream)
{
    private byte[] _buffer = new byte[1 << 16];
    private int _start;
    private int _end;

    /// <summary>The bytes of all whole messages so far.</summary>
    public long Consumed { get; private set; }

    /// <summary>Returns null at the end of the input, which may be in the middle of a message.</summary>
    /// <exception cref="IOException">The input is not RESP.</exception>
    public Reply? Read()
    {
        try
        {
            return SkipAnnotations() ? ReadMessage() : null;
        }
        catch (Exception error)
            when (error is InvalidOperationException or FormatException or OverflowException or ArgumentException)
        {
            throw new IOException("The data is not in the Redis protocol.");
        }
    }

    private Span<byte> Unread => _buffer.AsSpan(_start.._end);

    private Reply? ReadMessage()
    {
        List<string> values = [];
        string? error = null;
        long length = 0;
        for (long missing = 1; missing > 0; )
        {
            var reader = new RespReader(Unread);
            if (!reader.TryMoveNext(checkError: false))
            {
                if (Fill())
                    continue;
                return null;
            }
            missing--;
            if (reader.IsNull)
                values.Add("");
            else if (reader.IsAggregate)
                missing += reader.AggregateLength();
            else if (reader.IsError)
                // The error for an unknown command repeats its arguments, which may be secret.
                error ??= reader.ReadString()!.Split(", with args")[0];
            else
                values.Add(
                    RawText.Encoding.GetString(reader.TryGetSpan(out ReadOnlySpan<byte> bytes) ? bytes : reader.ReadByteArray())
                );
            _start += (int)reader.BytesConsumed;
            length += reader.BytesConsumed;
        }
        Consumed += length;
        return new Reply(values, error);
    }

    // aof-timestamp-enabled writes these lines.
    private bool SkipAnnotations()
    {
        while (Unread is [] or [(byte)'#', ..])
        {
            int length = Unread.IndexOf((byte)'\n') + 1;
            if (length == 0 && !Fill())
                return false;
            _start += length;
            Consumed += length;
        }
        return true;
    }

    private bool Fill()
    {
        if (_start > 0)
            Unread.CopyTo(_buffer);
        (_start, _end) = (0, _end - _start);
        if (_end == _buffer.Length)
            Array.Resize(ref _buffer, checked(2 * _end));
        int count = stream.Read(_buffer.AsSpan(_end));
        _end += count;
        return count > 0;
    }
}
