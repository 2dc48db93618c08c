namespace VersionManager.ProxyService.Settings;

/// <summary>Removes secrets from one stream of output, even if they span several parts.</summary>
/// <param name="redactor">Returns the current redactor, since secrets can change while a log is followed.</param>
internal sealed class StreamRedactor(Func<Redactor> redactor)
{
    private byte[] _undecided = [];

    /// <summary>Redacts the next part. An end that might start a secret is held back, unless the part is final.</summary>
    public byte[] Redact(ReadOnlySpan<byte> part, bool isFinal) =>
        redactor().Redact([.. _undecided, .. part], isFinal, out _undecided);
}
