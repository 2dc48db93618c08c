using System.Management.Automation;
using VersionManager.Fleet.Install;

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

    private CoordinatorSetup? LoadCoordinator()
    {
        try
        {
            CoordinatorSetup? setup = ReadCoordinator();
            return setup?.FindFault() is { } fault ? throw new InvalidDataException(fault) : setup;
        }
        catch (Exception error) when (error is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            ThrowTerminatingError(new ErrorRecord(error, "CoordinatorInvalid", ErrorCategory.InvalidArgument, Coordinator));
            throw;
        }
    }

    private CoordinatorSetup? ReadCoordinator()
    {
        if (Coordinator is null && (CoordinatorPrefix ?? CoordinatorCA ?? CoordinatorCertificate ?? CoordinatorKey) is not null)
            throw new InvalidDataException("Give the endpoints with -Coordinator too. The settings are replaced together.");
        if (Coordinator is null)
            return NoCoordinator ? CoordinatorSetup.None : null;
        if (NoCoordinator)
            throw new InvalidDataException("Give either -Coordinator or -NoCoordinator.");
        if (CoordinatorKey is not null && CoordinatorCertificate is null)
            throw new InvalidDataException("-CoordinatorKey needs -CoordinatorCertificate.");

        Func<string, string> resolve = SessionState.Path.GetUnresolvedProviderPathFromPSPath;
        return new CoordinatorSetup(
            // ETCDCTL_ENDPOINTS is one comma-separated string.
            [.. Coordinator.SelectMany(list => list.Split(',', StringSplitOptions.TrimEntries)).Distinct()],
            CoordinatorPrefix,
            CoordinatorCA is null ? null : PemFiles.ReadCertificates(resolve(CoordinatorCA)),
            CoordinatorCertificate is null
                ? null
                : PemFiles.ReadPair(resolve(CoordinatorCertificate), resolve(CoordinatorKey ?? CoordinatorCertificate))
        );
    }
}
