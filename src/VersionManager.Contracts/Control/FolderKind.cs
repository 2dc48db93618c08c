namespace VersionManager.Contracts.Control;

/// <summary>What a host path is granted for.</summary>
public enum FolderKind
{
    /// <summary>A state folder of one version is the operator's folder. It is never deleted.</summary>
    State,

    /// <summary>New versions get their state folders below the path.</summary>
    Disk,

    /// <summary>Every version sees the folder. Shadows can only read it.</summary>
    Shared,

    /// <summary>The Unix socket that a guest creates at the path is reachable there on the host.</summary>
    Socket,
}
