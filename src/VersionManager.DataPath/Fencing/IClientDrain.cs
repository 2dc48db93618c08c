namespace VersionManager.DataPath.Fencing;

/// <summary>Closes a version's client connections between requests. It is created before clients are paused, so that its setup
/// does not lengthen the pause.</summary>
public interface IClientDrain : IDisposable
{
    /// <summary>Waits, for 0.35 to 1.4 s, until the drain can tell pooled connections from short-lived ones. Call this
    /// before clients are paused; otherwise every connection that is older than the drain counts as pooled.</summary>
    Task WaitUntilReadyAsync(CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>Returns when no client can exchange data with the version, which must no longer be the default.</summary>
    /// <param name="grace">How long requests in flight may take to finish.</param>
    /// <param name="cancellation">Cancels the operation; connections that are still open keep working.</param>
    /// <returns>The number of connections that were reset.</returns>
    Task<int> CloseAsync(TimeSpan grace, CancellationToken cancellation);
}
