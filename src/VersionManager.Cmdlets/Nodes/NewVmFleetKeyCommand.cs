using System.Management.Automation;
using VersionManager.Fleet;
using VersionManager.Fleet.Install;

namespace VersionManager.Cmdlets;

/// <summary>Creates a fleet key: the certificate authority with which nodes authenticate each other. Pass it to Install-VmNode
/// -FleetKey.</summary>
/// <remarks>Keep the file secret: anyone who has it can add a host to the fleet. It is never copied to the nodes.</remarks>
/// <example>
/// <code>New-VmFleetKey ~/production.pem</code>
/// <para>Creates the key for Install-VmNode -FleetKey ~/production.pem.</para>
/// </example>
[Cmdlet(VerbsCommon.New, "VmFleetKey", SupportsShouldProcess = true)]
[OutputType(typeof(VmFleetKey))]
public sealed class NewVmFleetKeyCommand : VmCmdlet
{
    /// <summary>The key file to create. Only its owner can read it.</summary>
    [Parameter(Mandatory = true, Position = 0)]
    [ValidateNotNullOrEmpty]
    public string Path { get; set; } = "";

    /// <inheritdoc/>
    protected override void ProcessRecord()
    {
        string path = SessionState.Path.GetUnresolvedProviderPathFromPSPath(Path);
        if (!ShouldProcess(path, "Make a fleet key"))
            return;
        try
        {
            WriteObject(FleetKeys.Create(path));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            WriteError(new ErrorRecord(error, "FleetKeyNotWritten", ErrorCategory.WriteError, path));
        }
    }
}
