namespace VersionManager.DataPath.Fencing;

/// <summary>Closes a version's client connections between requests. It is created before clients are paused, so that its setup
/// does not lengthen the pause.</summary>
public interface IClientDrain : IDisposable
{
    /// <summary>Returns when no client can exchange data with the version, which must no longer be the default.</summary>
    /// <param name="grace">How long requests in flight may take to finish.</param>
    /// <param name="cancellation">Gives up; connections that are still open keep working.</param>
    /// <returns>The number of connections that were reset.</returns>
    Task<int> CloseAsync(TimeSpan grace, CancellationToken cancellation);
}
