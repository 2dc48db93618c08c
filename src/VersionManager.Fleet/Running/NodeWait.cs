using VersionManager.Contracts;

namespace VersionManager.Fleet;

/// <summary>Ways to wait for a node.</summary>
internal static class NodeWait
{
    private static readonly Backoff Pauses = new(TimeSpan.FromMilliseconds(25), TimeSpan.FromSeconds(1));

    /// <summary>Where the control API has no long poll: polls until the result is not null, at first often and then once a
    /// second.</summary>
    public static async Task<T> UntilAsync<T>(Func<Task<T?>> ask, CancellationToken cancellation)
        where T : class
    {
        for (int attempt = 1; ; attempt++)
        {
            if (await ask().ConfigureAwait(false) is T answer)
                return answer;
            await Task.Delay(Pauses.After(attempt), cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Runs work with a time limit. Returns false if the limit cancelled it.</summary>
    public static async Task<bool> WithinAsync(TimeSpan limit, Func<CancellationToken, Task> work, CancellationToken cancellation)
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        late.CancelAfter(limit);
        try
        {
            await work(late.Token).ConfigureAwait(false);
            return true;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
    }
}
