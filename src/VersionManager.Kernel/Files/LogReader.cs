namespace VersionManager.Kernel.Files;

/// <summary>Reads a log that <see cref="LogFile"/> keeps within its limit, with the older lines that were copied away.</summary>
/// <param name="path">The log.</param>
/// <param name="clock">The clock of the pauses between two looks at it.</param>
/// <param name="filter">Turns each piece of the log into what is copied.</param>
internal sealed class LogReader(string path, TimeProvider clock, Func<ReadOnlySpan<byte>, byte[]> filter)
{
    private const int Piece = 64 << 10;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    /// <summary>Copies the last lines of the log.</summary>
    /// <param name="target">Gets the lines.</param>
    /// <param name="lines">How many, 0 or more; null for all.</param>
    /// <param name="follow">Whether to go on with lines that are written from now on, until the cancellation.</param>
    /// <param name="cancellation">Ends the copy.</param>
    /// <exception cref="IOException">There is no log.</exception>
    public async Task CopyAsync(Stream target, long? lines, bool follow, CancellationToken cancellation)
    {
        await using FileStream log = Open(path);
        long left = lines ?? long.MaxValue,
            at = FindStart(log, ref left);
        if (left > 0 && File.Exists(path + ".1"))
        {
            await using FileStream older = Open(path + ".1");
            await CopyAsync(older, FindStart(older, ref left), target, cancellation);
        }
        at = await CopyAsync(log, at, target, cancellation);
        while (follow)
        {
            await target.FlushAsync(cancellation);
            await Task.Delay(Pause, clock, cancellation);
            // It was begun anew: see LogFile.Trim.
            if (log.Length < at)
                at = 0;
            at = await CopyAsync(log, at, target, cancellation);
        }
    }

    /// <summary>Copies what the log has now, and returns where that ends.</summary>
    private async Task<long> CopyAsync(FileStream log, long at, Stream target, CancellationToken cancellation)
    {
        byte[] piece = new byte[Piece];
        log.Position = at;
        for (long left = log.Length - at; left > 0; )
        {
            int count = await log.ReadAsync(piece.AsMemory(0, (int)Math.Min(left, Piece)), cancellation);
            if (count == 0)
                break;
            await target.WriteAsync(filter(piece.AsSpan(0, count)), cancellation);
            left -= count;
        }
        return log.Position;
    }

    /// <summary>Where the last lines begin; what the log has fewer is left in <paramref name="lines"/>.</summary>
    private static long FindStart(FileStream log, ref long lines)
    {
        long length = log.Length;
        if (length == 0 || lines == 0)
            return length;
        byte[] piece = new byte[Piece];
        for (long end = length; end > 0; )
        {
            int count = (int)Math.Min(end, Piece);
            end -= count;
            log.Position = end;
            count = log.ReadAtLeast(piece.AsSpan(0, count), count, throwOnEndOfStream: false);
            for (int i = count - 1; i >= 0; i--)
            {
                // The log's last byte ends a line and begins none.
                if (piece[i] == '\n' && end + i < length - 1 && --lines == 0)
                    return end + i + 1;
            }
        }
        lines--;
        return 0;
    }

    private static FileStream Open(string path) =>
        new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
}
