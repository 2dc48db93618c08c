using System.Text.Json.Serialization;
using VersionManager.Contracts.Control;

namespace VersionManager.Guests.Model;

/// <summary>The disks, shared folders and sockets that the node's operator has granted.</summary>
public interface IGuestGrants
{
    /// <summary>The grants have changed.</summary>
    event Action? Changed;

    /// <summary>The grants of all applications.</summary>
    IReadOnlyList<GrantedPath> All { get; }

    /// <summary>Records durably that a pending shared folder exists.</summary>
    void MarkCreated(GrantedPath grant);
}

/// <summary>A <see cref="FolderGrant"/> of any kind but State, as the node keeps it.</summary>
/// <param name="Application">The application's name.</param>
/// <param name="Kind">What the path is for.</param>
/// <param name="HostPath">The path on the node, without links.</param>
/// <param name="GuestPath">The path in guests; the host path for a disk.</param>
/// <param name="ReadOnly">Whether guests can only read a shared folder.</param>
/// <param name="IsMount">Whether a file system was mounted there, so that the folder alone does not suffice.</param>
public sealed record GrantedPath(
    string Application,
    FolderKind Kind,
    string HostPath,
    string GuestPath,
    bool ReadOnly,
    bool IsMount
)
{
    /// <summary>Whether the daemon chose the place of a shared folder, for a release that names it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsAutomatic { get; init; }

    /// <inheritdoc cref="FolderInfo.NamedPath"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? NamedPath { get; init; }

    /// <summary>Whether the next guest creates the shared folder. Afterwards, a missing folder prevents a start.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPending { get; init; }
}
