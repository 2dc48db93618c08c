using System.Management.Automation;

namespace VersionManager.Cmdlets;

// The advertised address, which differs for each node.
public sealed partial class InstallVmNodeCommand
{
    /// <summary>The IPv4 address at which other nodes reach a node behind 1:1 NAT, or <c>off</c>. For several nodes, give a
    /// script block such as <c>{ $_.HostName }</c>. If omitted or empty, the inventory's value applies; without one, the setting
    /// is unchanged.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    public string? AdvertisedAddress { get; set; }
}
