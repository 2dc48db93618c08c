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
}
