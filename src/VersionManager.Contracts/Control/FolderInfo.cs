namespace VersionManager.Contracts.Control;

/// <summary>A state folder or another grant of an application: <c>GET /v1/folders</c>.</summary>
/// <param name="Application">The application's name.</param>
/// <param name="Kind">What the path is for.</param>
/// <param name="HostPath">The real path on the node.</param>
/// <param name="IsGranted">False for a folder whose place the daemon chose. If it is a state folder, it is deleted with the
/// version's state.</param>
/// <param name="Version">The version of a state folder; null for the other kinds.</param>
public record FolderInfo(string Application, FolderKind Kind, string HostPath, bool IsGranted, Version? Version = null)
{
    /// <summary>The path in guests; null for a disk, and if the version's release is no longer on the node.</summary>
    public string? GuestPath { get; init; }

    /// <summary>Whether guests can only read a shared folder.</summary>
    public bool ReadOnly { get; init; }

    /// <summary>The total length of a state folder's files; null for the other kinds, and if it is missing.</summary>
    public long? Bytes { get; init; }

    /// <summary>Whether a state or shared folder is not empty.</summary>
    public bool HasFiles { get; init; }

    /// <summary>Whether the active version's release names the folder.</summary>
    public bool IsActive { get; init; }

    /// <summary>The path as a deployment file has named it, if links lead from there to <see cref="HostPath"/>.</summary>
    public string? NamedPath { get; init; }

    /// <summary>Why the path cannot be used now; null if it can.</summary>
    public string? Problem { get; init; }
}
