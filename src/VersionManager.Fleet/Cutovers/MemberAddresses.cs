using System.Net;
using System.Net.Sockets;
using VersionManager.Contracts.Control;
using VersionManager.Fleet.Ssh;

namespace VersionManager.Fleet.Cutovers;

/// <summary>Finds the addresses of the members that an operator names, even if they are down.</summary>
internal sealed class MemberAddresses(TrafficInfo cluster, FleetWork work)
{
    private readonly string[] _members = [.. cluster.Members.Union(cluster.Excluded)];

    /// <summary>The address of each node.</summary>
    /// <exception cref="NodeException">An address cannot be determined.</exception>
    public Task<string[]> ResolveAsync(IEnumerable<NodeReference> nodes) => Task.WhenAll(nodes.Select(ResolveAsync));

    private async Task<string> ResolveAsync(NodeReference node) =>
        node.KnownAddress
        ?? Literal(node.Name)
        ?? await LookUpAsync(node.Name).ConfigureAwait(false)
        ?? await AskAsync(node).ConfigureAwait(false)
        ?? throw new NodeException(
            NodeErrorKind.MemberNotFound,
            node.Name,
            $"Nothing was changed: the address of '{node.Name}' is unknown, and it does not respond. Give its address instead. "
                + $"The members of {cluster.Application} are {string.Join(", ", _members)}."
        );

    // The round trip rejects short forms such as "3", which parses as 0.0.0.3.
    private static string? Literal(string name) =>
        IPAddress.TryParse(name, out IPAddress? address) && address.ToString() == name ? name : null;

    // SSH may use another network than the cluster, so the result counts only if it is exactly one member.
    private async Task<string?> LookUpAsync(string name)
    {
        try
        {
            SshHostSettings settings = await new SshResolver()
                .ResolveAsync(name, null, null, work.Cancellation)
                .ConfigureAwait(false);
            IPAddress[] found = await Dns.GetHostAddressesAsync(settings.HostName, work.Cancellation).ConfigureAwait(false);
            return _members.Intersect(found.Select(address => address.ToString())).ToArray() is [string only] ? only : null;
        }
        catch (Exception error)
            when (error is SocketException or ArgumentException or FormatException or IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private async Task<string?> AskAsync(NodeReference node)
    {
        SurveyResult<NodeInfo> result = await work.AskAsync([node], (target, timeout) => target.RefreshAsync(timeout))
            .ConfigureAwait(false);
        return result.Responses is [var response] ? response.Value.Address : null;
    }
}
