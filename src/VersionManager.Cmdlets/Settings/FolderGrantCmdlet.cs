using System.Management.Automation;
using VersionManager.Contracts.Control;

namespace VersionManager.Cmdlets;

/// <summary>A cmdlet that changes a grant of a host path.</summary>
public abstract class FolderGrantCmdlet : ApplicationActionCmdlet
{
    /// <summary>What the path is for. State: a state folder of one version. Disk: the place for new versions' state. Shared: a
    /// folder that all versions see. Socket: the Unix socket of the version that gets clients.</summary>
    [Parameter(Mandatory = true, Position = 1, ValueFromPipelineByPropertyName = true)]
    public FolderKind Kind { get; set; }

    /// <summary>The absolute path on the node.</summary>
    [Parameter(Mandatory = true, Position = 2, ValueFromPipelineByPropertyName = true)]
    [ValidateNotNullOrEmpty]
    public string HostPath { get; set; } = "";

    /// <summary>The version whose state folder it is. The other kinds have none.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    [ArgumentCompleter(typeof(VersionCompleter))]
    [VersionTransformation]
    public Version? Version { get; set; }

    /// <summary>The grant that the parameters name. Shells complete a folder's name with a slash, which is dropped.</summary>
    private protected FolderGrant Grant => new(Kind, HostPath.Length > 1 ? HostPath.TrimEnd('/') : HostPath, Version: Version);

    /// <summary>The grant as a phrase.</summary>
    private protected string Description =>
        Kind switch
        {
            FolderKind.State => $"{HostPath} as state of {Application} {Version}".TrimEnd(),
            FolderKind.Disk => $"{HostPath} as the disk of {Application}",
            FolderKind.Shared => $"{HostPath} as a shared folder of {Application}",
            _ => $"{HostPath} as a socket of {Application}",
        };
}
