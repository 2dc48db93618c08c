namespace VersionManager.GatewayService.Comparison.Responses;

/// <summary>Collects a body up to a limit, and discards it beyond that.</summary>
/// <param name="limit">The most bytes.</param>
/// <param name="tryReserve">Asked before the buffer grows by so many bytes; null to ask nobody.</param>
internal sealed class BoundedBuffer(int limit, Func<int, bool>? tryReserve = null)
{
    private byte[] _bytes = [];

    /// <summary>The number of bytes so far, including discarded ones.</summary>
    public long Length { get; private set; }

    public bool HasOverflowed { get; private set; }

    /// <summary>The bytes; null after an overflow.</summary>
    public ReadOnlyMemory<byte>? Content => HasOverflowed ? default(ReadOnlyMemory<byte>?) : _bytes.AsMemory(0, (int)Length);

    /// <param name="bytes">The next bytes.</param>
    /// <param name="expectedLength">The length of the whole body, if it is known.</param>
    public void Append(ReadOnlySpan<byte> bytes, long? expectedLength = null)
    {
        long start = Length;
        Length += bytes.Length;
        if (HasOverflowed || (Length > _bytes.Length && !TryGrow(Math.Max(Length, expectedLength ?? 0))))
            (HasOverflowed, _bytes) = (true, []);
        else
            bytes.CopyTo(_bytes.AsSpan((int)start));
    }

    private bool TryGrow(long needed)
    {
        int capacity = (int)Math.Min(limit, Math.Max(needed, 2L * _bytes.Length));
        if (needed > limit || tryReserve?.Invoke(capacity - _bytes.Length) == false)
            return false;
        Array.Resize(ref _bytes, capacity);
        return true;
    }
}
