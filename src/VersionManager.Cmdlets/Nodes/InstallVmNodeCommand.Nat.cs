using System.Management.Automation;
using System.Net;
using VersionManager.Fleet;
using VersionManager.Fleet.Install;
using Advertised = VersionManager.Contracts.AdvertisedAddress;

namespace VersionManager.Cmdlets;

// The advertised address, which differs for each node.
public sealed partial class InstallVmNodeCommand
{
    private readonly Dictionary<IPAddress, string> _advertisers = [];

    /// <summary>The IPv4 address at which other nodes reach a node behind 1:1 NAT, or <c>off</c>. For several nodes, give a
    /// script block such as <c>{ $_.HostName }</c>. If omitted or empty, the inventory's value applies; without one, the setting
    /// is unchanged.</summary>
    [Parameter(ValueFromPipelineByPropertyName = true)]
    public string? AdvertisedAddress { get; set; }

    // No node has been changed yet, so a mistake ends the whole command.
    private NodeSetup WithAdvertisedAddress(NodeSetup setup, NodeReference node)
    {
        string? text = string.IsNullOrEmpty(AdvertisedAddress)
            ? NodeRegistry.Shared.FindListing(node.Name)?.AdvertisedAddress
            : AdvertisedAddress;
        if (text is null)
            return setup;
        if (!Advertised.IsValid(text))
            Reject($"The advertised address of {node.Name} must be {Advertised.Form}, not '{text}'.");
        if (
            Advertised.Parse(text) is { } address
            && !_advertisers.TryAdd(address, node.Name)
            && !_advertisers[address].Equals(node.Name, StringComparison.OrdinalIgnoreCase)
        )
            Reject($"{_advertisers[address]} and {node.Name} cannot both advertise {address}. Give each node its own address.");
        return setup with { Settings = (setup.Settings ?? new NodeSettings()) with { AdvertisedAddress = text } };

        void Reject(string message) => RefuseArgument(message, "AddressInvalid", ErrorCategory.InvalidArgument, text);
    }
}
