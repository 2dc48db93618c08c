namespace VersionManager.GatewayService.Messages;

/// <summary>The room that all buffered bodies share, in memory and in files.</summary>
internal sealed class BodyRoom(BodyOptions options)
{
    private long _inMemory,
        _all;

    /// <summary>Whether a further body belongs in a file.</summary>
    public bool IsMemoryFull => Volatile.Read(ref _inMemory) > options.AllMemory;

    private long Limit => options.All;

    /// <summary>What one body takes of the room, until it is disposed of.</summary>
    public sealed class Share(BodyRoom room) : IDisposable
    {
        private long _length;
        private bool _isInMemory = true,
            _isOver;

        /// <summary>Takes more room.</summary>
        /// <exception cref="NoRoomForBodyException">There is not so much.</exception>
        public void Grow(int bytes)
        {
            _length += bytes;
            if (_isInMemory)
                Interlocked.Add(ref room._inMemory, bytes);
            if (Interlocked.Add(ref room._all, bytes) > room.Limit)
                throw new NoRoomForBodyException();
        }

        /// <summary>The body is in a file from now on.</summary>
        public void LeaveMemory()
        {
            Interlocked.Add(ref room._inMemory, -_length);
            _isInMemory = false;
        }

        /// <inheritdoc/>
        public void Dispose()
        {
            if (Interlocked.Exchange(ref _isOver, true))
                return;
            if (_isInMemory)
                LeaveMemory();
            Interlocked.Add(ref room._all, -_length);
        }
    }
}

/// <summary>The bodies of other requests take all the room that there is.</summary>
internal sealed class NoRoomForBodyException() : IOException("The request body buffer is full.");
