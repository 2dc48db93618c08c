namespace VersionManager.Fleet;

/// <summary>Runs work on many nodes at once.</summary>
internal static class FleetRunner
{
    /// <summary>Works on up to <paramref name="throttle"/> items at once. An item that fails stops no other.</summary>
    /// <exception cref="OperationCanceledException">The work was cancelled, and all of it has ended.</exception>
    public static async Task RunAsync<T>(
        IEnumerable<T> items,
        int throttle,
        Func<T, CancellationToken, Task> work,
        Action<T, Exception> failed,
        CancellationToken cancellation
    )
    {
        using SemaphoreSlim slots = new(throttle);
        await Task.WhenAll(items.ToArray().Select(RunItemAsync)).ConfigureAwait(false);
        cancellation.ThrowIfCancellationRequested();

        async Task RunItemAsync(T item)
        {
            await slots.WaitAsync(cancellation).ConfigureAwait(false);
            try
            {
                cancellation.ThrowIfCancellationRequested();
                await work(item, cancellation).ConfigureAwait(false);
            }
            catch (Exception error) when (error is not OperationCanceledException || !cancellation.IsCancellationRequested)
            {
                failed(item, error);
            }
            finally
            {
                slots.Release();
            }
        }
    }
}
