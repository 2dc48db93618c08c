namespace VersionManager.Storage;

/// <summary>A lock for each key, in order of arrival. A key costs nothing while nobody holds or awaits it.</summary>
/// <typeparam name="TKey">What is locked.</typeparam>
public sealed class KeyedLock<TKey>
    where TKey : notnull
{
    private readonly Dictionary<TKey, Entry> _entries = [];

    /// <summary>Waits for <paramref name="key"/>; disposing of the result releases it.</summary>
    /// <exception cref="OperationCanceledException">The wait was cancelled.</exception>
    public async Task<IDisposable> EnterAsync(TKey key, CancellationToken cancellation)
    {
        Entry? entry;
        lock (_entries)
        {
            if (!_entries.TryGetValue(key, out entry))
                _entries.Add(key, entry = new Entry());
            entry.Users++;
        }
        try
        {
            await entry.Semaphore.WaitAsync(cancellation);
        }
        catch
        {
            Leave(key, entry);
            throw;
        }
        return new Held(this, key, entry);
    }

    /// <summary>Takes <paramref name="key"/> without waiting; null if it is held or awaited.</summary>
    public IDisposable? TryEnter(TKey key)
    {
        lock (_entries)
        {
            if (_entries.ContainsKey(key))
                return null;
            var entry = new Entry { Users = 1 };
            entry.Semaphore.Wait(0);
            _entries.Add(key, entry);
            return new Held(this, key, entry);
        }
    }

    private void Leave(TKey key, Entry entry)
    {
        lock (_entries)
        {
            if (--entry.Users == 0)
                _entries.Remove(key);
        }
    }

    private sealed class Entry
    {
        public SemaphoreSlim Semaphore { get; } = new(1);

        public int Users { get; set; }
    }

    private sealed class Held(KeyedLock<TKey> owner, TKey key, Entry entry) : IDisposable
    {
        private int _disposed;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _disposed, 1) != 0)
                return;
            entry.Semaphore.Release();
            owner.Leave(key, entry);
        }
    }
}
