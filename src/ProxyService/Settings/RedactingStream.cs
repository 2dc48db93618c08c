namespace VersionManager.ProxyService.Settings;

/// <summary>Removes secrets from what is written, even if they span several writes. Writes must be asynchronous.</summary>
/// <param name="target">Gets the output, and stays open.</param>
/// <param name="redactor">Returns the current redactor, since secrets can change while a log is followed.</param>
internal sealed class RedactingStream(Stream target, Func<Redactor> redactor) : Stream
{
    private byte[] _undecided = [];

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Writes what was held back because it might have started a secret.</summary>
    public ValueTask CompleteAsync(CancellationToken cancellation) =>
        target.WriteAsync(redactor().Redact(_undecided, isFinal: true, out _undecided), cancellation);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        target.WriteAsync(redactor().Redact([.. _undecided, .. buffer.Span], isFinal: false, out _undecided), cancellationToken);

    public override Task FlushAsync(CancellationToken cancellationToken) => target.FlushAsync(cancellationToken);

    public override void Flush() => target.Flush();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();
}
