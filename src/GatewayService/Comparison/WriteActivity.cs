namespace VersionManager.GatewayService.Comparison;

/// <summary>Tracks clients' writes, to tell whether one may have changed what a read returned.</summary>
internal sealed class WriteActivity
{
    private const long Busy = -1;

    private readonly Lock _gate = new();
    private readonly LinkedList<long> _unsettled = [];
    private long _begun;
    private int _inFlight;

    /// <summary>Records that a write has arrived at this timestamp.</summary>
    public LinkedListNode<long> Begin(long timestamp)
    {
        lock (_gate)
        {
            _begun++;
            _inFlight++;
            return _unsettled.AddLast(timestamp);
        }
    }

    /// <summary>Records that the active version is done with a write.</summary>
    public void End()
    {
        lock (_gate)
            _inFlight--;
    }

    /// <summary>Records that the shadow is done with it too, or will never get it.</summary>
    public void Settle(LinkedListNode<long> ticket)
    {
        lock (_gate)
            _unsettled.Remove(ticket);
    }

    /// <summary>The present moment, for <see cref="IsQuietSince"/>.</summary>
    public long Mark()
    {
        lock (_gate)
            return _inFlight > 0 ? Busy : _begun;
    }

    /// <summary>Whether no write has been in flight at the active version since a mark.</summary>
    public bool IsQuietSince(long mark)
    {
        lock (_gate)
            return mark == _begun;
    }

    /// <summary>Whether all writes that arrived before a timestamp are settled.</summary>
    public bool IsSettledUpTo(long timestamp)
    {
        lock (_gate)
            return _unsettled.First is not { } oldest || oldest.Value > timestamp;
    }
}
