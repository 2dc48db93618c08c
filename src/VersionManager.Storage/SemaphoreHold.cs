namespace VersionManager.Storage;

/// <summary>A semaphore that is held until this is disposed, which must happen once.</summary>
public readonly struct SemaphoreHold(SemaphoreSlim semaphore) : IDisposable
{
    /// <summary>Waits for the semaphore.</summary>
    public static async ValueTask<SemaphoreHold> EnterAsync(SemaphoreSlim semaphore, CancellationToken cancellation)
    {
        await semaphore.WaitAsync(cancellation);
        return new SemaphoreHold(semaphore);
    }

    /// <summary>Releases the semaphore.</summary>
    public void Dispose() => semaphore.Release();
}
