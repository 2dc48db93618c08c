namespace VersionManager.Contracts.Releases;

/// <summary>How clients move to a version.</summary>
public enum ReleaseStrategy
{
    /// <summary>One version accepts clients at a time. Clients are paused while the last writes are copied.</summary>
    Cutover = 1,

    /// <summary>Each request or connection goes to one version and is never replayed. Versions share their data.</summary>
    [System.Diagnostics.CodeAnalysis.SuppressMessage("Naming", "CA1720", Justification = "Its name in release.json.")]
    Single = 2,
}
