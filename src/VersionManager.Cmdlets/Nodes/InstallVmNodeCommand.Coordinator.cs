using System.Management.Automation;

namespace VersionManager.Cmdlets;

public sealed partial class InstallVmNodeCommand
{
    /// <summary>The client URLs of an etcd cluster, such as https://etcd1:2379, in which the daemons keep rollout locks, rollout
    /// records and cutover decisions. This replaces all coordinator settings of the nodes. If omitted, they are
    /// unchanged.</summary>
    [Parameter]
    [ValidateNotNullOrEmpty]
    public string[]? Coordinator { get; set; }

    /// <summary>The prefix of the fleet's keys in etcd. The default is /vmproxy/. Each fleet needs its own.</summary>
    [Parameter]
    [ValidateNotNullOrEmpty]
    public string? CoordinatorPrefix { get; set; }

    /// <summary>A local PEM file with the CA of etcd's certificates. By default, the nodes use their system's CAs.</summary>
    [Parameter]
    [ValidateNotNullOrEmpty]
    [LocalPath]
    public string? CoordinatorCA { get; set; }

    /// <summary>A local PEM file with the client certificate that the nodes present to etcd, followed by its chain.</summary>
    [Parameter]
    [ValidateNotNullOrEmpty]
    [LocalPath]
    public string? CoordinatorCertificate { get; set; }

    /// <summary>A local PEM file with the client certificate's private key, unless that is in the certificate's file.</summary>
    [Parameter]
    [ValidateNotNullOrEmpty]
    [LocalPath]
    public string? CoordinatorKey { get; set; }

    /// <summary>Removes the coordinator settings and their TLS files from the nodes.</summary>
    [Parameter]
    public SwitchParameter NoCoordinator { get; set; }

    private string CoordinatorAction =>
        NoCoordinator ? "; remove its coordinator"
        : Coordinator is null ? ""
        : $"; use etcd at {string.Join(", ", Coordinator)} as its coordinator";
}
