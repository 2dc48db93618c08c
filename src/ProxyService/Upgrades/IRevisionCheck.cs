using VersionManager.Contracts;

namespace VersionManager.ProxyService.Upgrades;

/// <summary>Keeps a version from starting without the settings and secrets of its deployment.</summary>
internal interface IRevisionCheck
{
    /// <summary>Checks a version that has not run on this node.</summary>
    /// <param name="key">The version.</param>
    /// <param name="source">The node that its release came from; null if it was here.</param>
    /// <param name="cancellation">Cancels the question to that node.</param>
    /// <exception cref="RefusalException">The version must not start.</exception>
    Task RequireAsync(ReleaseKey key, string? source, CancellationToken cancellation);
}
