namespace VersionManager.Contracts.Releases;

/// <summary>How clients move to a version.</summary>
public enum ReleaseStrategy
{
    /// <summary>One version accepts clients at a time. Clients are paused while the last writes are copied.</summary>
    Cutover = 1,
}
