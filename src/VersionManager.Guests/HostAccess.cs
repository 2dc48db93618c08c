using System.Net;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Shadows;
using VersionManager.Guests.Launch;
using VersionManager.Guests.Model;
using VersionManager.Guests.Registry;

namespace VersionManager.Guests;

/// <summary>Decides which other programs of its node a new guest reaches.</summary>
/// <param name="options">Has the ports that the node's operator allows.</param>
/// <param name="node">The node's address.</param>
internal sealed class HostAccess(GuestOptions options, IPAddress node)
{
    private static readonly string[] NameServer = ["tcp/53", "udp/53"];

    /// <summary>The guest with every port that it needs of its node: those of its release, and that of the node's own name server
    /// where the node asks no other. A shadow gets only those that it is allowed.</summary>
    /// <exception cref="GuestException">The operator does not allow a port.</exception>
    public GuestSpec Grant(GuestSpec spec)
    {
        // Such guests reach none.
        if (spec.Isolation == Isolation.Uml)
            return spec;
        IReadOnlyList<string> wanted = spec.Manifest.HostPorts;
        string[] refused = [.. wanted.Where(port => options.HostPorts?.Contains(port) == false)];
        if (refused.Length > 0)
            throw new GuestException(
                ProblemCode.GuestFailed,
                $"'hostPorts' in release.json has {string.Join(" and ", refused)}, which this node's configuration "
                    + "does not allow. Add that to 'hostPorts' there, and restart the daemon."
            );
        OutboundRule[]? rules = spec.Shadow?.ParseRules();
        IEnumerable<string> granted = wanted.Where(port =>
            rules?.Contains(new OutboundRule(ManagedPort.Parse(port), null)) != false
        );
        // A shadow that may reach no other host has no use for names.
        if (rules?.Any(rule => rule.Network is not null) != false && ResolverFile.Find("/", node) is null)
            granted = granted.Union(NameServer.Except(spec.Manifest.Ports));
        return spec with { Manifest = spec.Manifest with { HostPorts = [.. granted] } };
    }
}
