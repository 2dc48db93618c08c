using System.Management.Automation;

namespace VersionManager.Cmdlets;

public sealed partial class InstallVmNodeCommand
{
    /// <summary>Installs -AllowedSigner even if it does not trust a version that runs, as when you revoke a key. That version
    /// keeps running, but cannot start again after a crash or reboot.</summary>
    [Parameter]
    public SwitchParameter AcceptUntrustedVersion { get; set; }
}
