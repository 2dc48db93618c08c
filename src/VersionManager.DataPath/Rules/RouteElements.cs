using System.Net;
using VersionManager.Contracts;
using VersionManager.DataPath.Routes;
using VersionManager.Kernel.Networking;

namespace VersionManager.DataPath.Rules;

/// <summary>What the kernel must know of a route table.</summary>
internal static class RouteElements
{
    /// <summary>The elements of the node's sets for <paramref name="table"/>.</summary>
    public static NodeElements Of(RouteTable table)
    {
        HashSet<GuestPort> managed = [];
        HashSet<RulePort> registered = [];
        HashSet<DefaultGuest> defaults = [];
        foreach (RoutePort port in table.Ports)
        {
            registered.Add(new RulePort(port.Port));
            foreach (RouteGuest guest in table.Guests.Where(g => g.Application == port.Application))
            {
                managed.Add(new GuestPort(guest.Address, port.Port));
                if (guest.IsDefault)
                    defaults.Add(new DefaultGuest(port.Port, guest.Address));
            }
        }

        managed.UnionWith(
            from shadow in table.Shadows
            join port in table.ShadowPorts on shadow.Application equals port.Application
            select new GuestPort(shadow.Address, port.Port)
        );

        HashSet<GuestPredecessor> predecessors = [];
        foreach (RouteGuest guest in table.Guests.Concat(table.Shadows))
            if (guest.Predecessor is { } predecessor)
                predecessors.Add(new GuestPredecessor(guest.Address, Ipv4.ToUInt32(predecessor)));
        return new NodeElements(managed, registered, defaults, predecessors)
        {
            Canaries = CanaryScript.Rules(table),
            Loopback = table
                .Guests.Where(guest => guest.LoopbackClients)
                .Select(guest => new RuleAddress(guest.PrivateAddress))
                .ToHashSet(),
            Accepted = table.AcceptedPorts.Select(port => new RulePort(port)).ToHashSet(),
            Screened = table.ScreenedPorts.Select(port => new RulePort(port)).ToHashSet(),
            ScreenedEphemeral = table.ScreensEphemeralPorts ? new HashSet<RuleProtocol> { new(TransportProtocol.Tcp) } : [],
            Forwarded = table
                .Guests.Where(guest => PoolerName.IsPooler(guest.Application))
                .Concat(table.Shadows)
                .Select(guest => new RuleAddress(guest.PrivateAddress))
                .ToHashSet(),
            Holding = table.HoldingPorts.Select(port => new RulePort(port)).ToHashSet(),
            Fenced = table
                .Guests.Where(guest => guest.ApplicationEntry.HoldsClients && !guest.IsDefault)
                .Select(guest => new RuleAddress(guest.PrivateAddress))
                .ToHashSet(),
        };
    }

    /// <summary>The managed ports that programs of the host have bound at addresses other than the node's.</summary>
    public static HashSet<HeldPort> FindHeld(RouteTable table, IPAddress node) =>
        [
            .. HostSockets
                .FindHeld(table.Ports.Select(port => port.Port).ToHashSet())
                .Where(held => !held.Address.Equals(node))
                .Select(held => new HeldPort(Ipv4.ToUInt32(held.Address), held.Port)),
        ];
}
