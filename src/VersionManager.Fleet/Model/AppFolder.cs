using VersionManager.Contracts.Control;

namespace VersionManager.Fleet;

/// <summary>A state folder, disk, shared folder or socket of an application on a node.</summary>
public sealed record AppFolder : FolderInfo
{
    internal AppFolder(string node, FolderInfo folder)
        : base(folder) => Node = node;

    /// <summary>The node's name.</summary>
    public string Node { get; }
}
