using System.Net;
using System.Net.Sockets;
using VersionManager.Contracts;
using VersionManager.DataPath;
using VersionManager.DataPath.Fencing;
using VersionManager.Guests;
using VersionManager.Kernel.Sockets;
using VersionManager.ProxyService.Hosting;

namespace VersionManager.ProxyService.Listeners;

/// <summary>Lists, drains and disconnects the clients that the host has accepted for guests.</summary>
internal sealed class HostClients(IGuestHost guests, IImportedServers imports, ListenerSurvey survey)
{
    private readonly Lazy<ulong> _network = new(
        () =>
        {
            using SharedSocket? own = SharedSocket.Create(AddressFamily.InterNetwork);
            return own?.Network ?? throw new IOException("The daemon cannot open a socket.");
        },
        LazyThreadSafetyMode.PublicationOnly
    );

    /// <summary>Whether a guest's socket is one of the host's listeners, or a connection to one.</summary>
    public bool IsOfHost(SharedSocket socket) =>
        socket.LocalName switch
        {
            null => false,
            IPEndPoint => socket.Network == _network.Value,
            var path => Path.GetDirectoryName($"{path}") == survey.Folder,
        };

    /// <summary>Null if the version's clients are forwarded.</summary>
    public IClientDrain? BeginDrain(ReleaseKey key) =>
        Find(key) is null
            ? null
            : new HostDrain(ConnectionsOf(key), new DrainPolicy(imports.ServerOf(key.Application)?.Multiplexes == true));

    /// <summary>Returns the number of connections that were open.</summary>
    /// <exception cref="IOException">Clients still reach the version.</exception>
    public int Disconnect(ReleaseKey key) => HostDrain.Cut(ConnectionsOf(key), _ => true);

    /// <summary>Lets requests pass that a drain of an earlier daemon has blocked.</summary>
    public void Unblock(AcceptingGuest guest) =>
        ConnectionsOf(guest.Key).Find().ForEach(each => each.TryUse(PayloadFilter.Detach));

    /// <summary>The open TCP connections of all versions, by client.</summary>
    public IEnumerable<ClientFlows> List() =>
        from guest in guests.Accepting
        from client in ListOf(guest).CountBy(address => address)
        select new ClientFlows(guest.Key.Application, guest.Key.Version, client.Key, client.Value);

    private IPAddress[] ListOf(AcceptingGuest guest)
    {
        try
        {
            return [.. ConnectionsOf(guest.Key).Find().Select(each => each.Client).OfType<IPAddress>()];
        }
        catch (IOException)
        {
            // A drain reports this. A report of usage can do without.
            return [];
        }
    }

    private AcceptingGuest? Find(ReleaseKey key) => guests.Accepting.FirstOrDefault(guest => guest.Key == key);

    // The version may get another guest meanwhile.
    private GuestConnections ConnectionsOf(ReleaseKey key) => new(() => Find(key)?.Processes() ?? [], IsOfHost);
}

/// <summary>The data path's usage, with the clients that the host has accepted.</summary>
internal sealed class NodeUsage(IRouterUsage router, HostClients accepted) : IRouterUsage
{
    public RouterSnapshot Snapshot() => router.Snapshot();

    public IReadOnlyList<ClientFlows> Clients() => [.. router.Clients(), .. accepted.List()];
}
