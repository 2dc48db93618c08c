using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Wire;
using VersionManager.DataPath.Routes;

namespace VersionManager.DataPath.Rules;

/// <summary>What the rules for IPv6 must know of a guest.</summary>
/// <param name="Slot">Its slot.</param>
/// <param name="Address">Its private address.</param>
/// <param name="Label">The flow label of its version (<see cref="FlowLabel"/>).</param>
/// <param name="Ports">Its managed ports.</param>
/// <param name="IsReady">Whether it takes new flows.</param>
/// <param name="IsDefault">Whether it gets the flows of clients.</param>
/// <param name="HoldsClients">Whether its application's clients wait while there is no default version.</param>
/// <param name="CanaryPercent">The share of clients that it gets as a canary.</param>
internal sealed record Ip6Guest(
    int Slot,
    IPAddress Address,
    int Label,
    IReadOnlyList<ManagedPort> Ports,
    bool IsReady,
    bool IsDefault,
    bool HoldsClients,
    int CanaryPercent = 0
)
{
    /// <inheritdoc cref="RouteApplication.HasHostListeners"/>
    public bool HasHostListeners { get; init; }

    /// <summary>Its ports whose clients meet the host's input rules.</summary>
    public IReadOnlyList<ManagedPort> ScreenedPorts { get; init; } = [];

    /// <summary>What packets to its managed ports match; see <see cref="RuleText.Match"/>.</summary>
    public IEnumerable<string> To(TransportProtocol? only = null) => RuleText.Match("dport", Ports, only);

    /// <summary>What packets from its managed ports match.</summary>
    public IEnumerable<string> From(TransportProtocol? only = null) => RuleText.Match("sport", Ports, only);

    /// <summary>The guests of a table that have IPv6.</summary>
    /// <remarks>Two versions of an application have the same label once in half a million pairs. Then neither has
    /// IPv6.</remarks>
    /// <param name="table">The table.</param>
    /// <param name="host">The host's IPv6 address.</param>
    public static IReadOnlyList<Ip6Guest> Of(RouteTable table, IPAddress host) =>
        [
            .. from guest in table.Guests
            where guest.HasIp6
            let ports = table.Ports.Where(port => port.Application == guest.Application).Select(port => port.Port).ToArray()
            group (guest, ports) by (guest.Application, FlowLabel.Of(guest.ApplicationEntry.Id, guest.VersionCode)) into labelled
            where labelled.Count() == 1
            let only = labelled.Single()
            let slot = PrivateAddress.SlotOf(only.guest.PrivateAddress)
            select new Ip6Guest(
                slot,
                Ip6PrivateAddress.Of(host, slot),
                labelled.Key.Item2,
                only.ports,
                only.guest.TakesPeers,
                only.guest.IsDefault,
                only.guest.ApplicationEntry.HoldsClients,
                only.guest.Canary?.Percent ?? 0
            )
            {
                HasHostListeners = only.guest.ApplicationEntry.HasHostListeners,
                ScreenedPorts = [.. only.ports.Where(table.ScreenedPorts.Contains)],
            },
        ];
}
