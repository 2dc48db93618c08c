using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using VersionManager.Contracts.Control;
using VersionManager.Guests;
using VersionManager.Guests.Launch;
using VersionManager.Guests.Model;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Files;
using VersionManager.Kernel.Sockets;
using VersionManager.ProxyService.Folders;

namespace VersionManager.ProxyService.Listeners;

/// <summary>A listener that the host should have.</summary>
/// <param name="Name">Its address or path.</param>
/// <param name="User">Its owner.</param>
/// <param name="Group">Its group.</param>
/// <param name="Mode">The mode of a Unix socket.</param>
internal sealed record WantedListener(EndPoint Name, uint User = 0, uint Group = 0, UnixFileMode? Mode = null)
{
    /// <summary>Where the server would have to listen in its guest to get these clients; null if it does.</summary>
    public IPEndPoint? MissingTarget { get; init; }
}

/// <summary>Finds the host's listeners that correspond to those of a guest's server.</summary>
internal sealed class ListenerSurvey(IPAddress node, string runFolder, GrantStore grants, IImportedServers imports)
{
    private readonly ConcurrentDictionary<string, int> _loopbackUsers = new();

    /// <summary>The folder of the Unix sockets. Only root can write there.</summary>
    public string Folder { get; } = Path.Combine(GuestFolders.SocketsIn(runFolder), "host");

    /// <summary>Counts the host scripts that need an application's server at 127.0.0.1, wherever else the host listens.</summary>
    public void AddLoopbackUsers(string application, int change) =>
        _loopbackUsers.AddOrUpdate(application, change, (_, users) => users + change);

    public IEnumerable<GrantedPath> SocketsOf(string application) =>
        grants.All.Where(grant => grant.Application == application && grant.Kind == FolderKind.Socket);

    /// <summary>The listener for a granted socket. A socket's path has at most 107 bytes, so this is a hash.</summary>
    public UnixDomainSocketEndPoint NameOf(GrantedPath grant) =>
        new(Path.Combine(Folder, Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(grant.HostPath)), 0, 8)));

    /// <summary>Where a guest's server takes a listener's clients; null for a socket that is not granted.</summary>
    public string? TargetOf(string application, EndPoint listener) =>
        listener is IPEndPoint address
            ? ListenerRules.TargetOf(address, node).ToString()
            : SocketsOf(application).FirstOrDefault(grant => NameOf(grant).Equals(listener))?.GuestPath;

    /// <summary>A listener that admits the same users as the socket at a path; null if there is none.</summary>
    public WantedListener? Mirror(GrantedPath grant, string path) =>
        FileStatus.Read(path, followsLink: false) is { IsSocket: true } status
            ? new(NameOf(grant), status.User, status.Group, status.Mode)
            : null;

    /// <summary>The listeners for a guest. Where its server is restarting, the present ones stay.</summary>
    public List<WantedListener> Observe(AcceptingGuest guest, int[] ports, IReadOnlyList<WantedListener> present)
    {
        if (FileStatus.Read(FormattableString.Invariant($"/proc/{guest.Agent}"), followsLink: false) is not { } agent)
            return [.. present];
        List<WantedListener> wanted = [];
        IReadOnlyList<IPEndPoint>? imported = imports.ServerOf(guest.Key.Application)?.Listeners;
        List<IPEndPoint> own = FindListeners(guest, ports);
        foreach (int port in ports)
        {
            IPAddress[] inGuest = At(port, own),
                kept = inGuest is [] ? At(port, present.Select(each => each.Name).OfType<IPEndPoint>()) : [];
            IPAddress[] addresses = kept is []
                ? ListenerRules.AddressesOf(inGuest, imported is null ? null : At(port, imported))
                : kept;
            if (
                inGuest.Contains(IPAddress.Any)
                && !addresses.Contains(IPAddress.Any)
                && _loopbackUsers.GetValueOrDefault(guest.Key.Application) > 0
            )
                addresses = [.. addresses.Union([IPAddress.Loopback])];
            wanted.AddRange(
                from address in addresses
                let name = new IPEndPoint(address, port)
                select new WantedListener(name, agent.User, agent.Group)
                {
                    MissingTarget = ListenerRules.FindMissingTarget(name, node, inGuest),
                }
            );
        }

        foreach (GrantedPath grant in SocketsOf(guest.Key.Application))
        {
            WantedListener? socket = Mirror(grant, HostFolders.SocketOf(runFolder, guest.Slot, grant));
            wanted.AddRange(socket is null ? present.Where(each => each.Name.Equals(NameOf(grant))) : [socket]);
        }

        return wanted;
    }

    private static IPAddress[] At(int port, IEnumerable<IPEndPoint> names) =>
        [.. names.Where(name => name.Port == port).Select(name => name.Address).Distinct()];

    private static List<IPEndPoint> FindListeners(AcceptingGuest guest, int[] ports)
    {
        // A guest can bind any number of addresses, and each costs the daemon a descriptor.
        const int mostPerProcess = 32;
        List<IPEndPoint> found = [];
        foreach (int process in guest.Processes().Where(process => process != guest.Agent).Order())
        {
            int[] missing = [.. ports.Except(found.Select(name => name.Port))];
            if (missing is [])
                break;
            try
            {
                found.AddRange(
                    ProcessSockets.ListenersOf(process).Where(name => missing.Contains(name.Port)).Take(mostPerProcess)
                );
            }
            catch (IOException)
            {
                // The present listeners stay until the next survey.
                return [];
            }
        }

        return found;
    }
}
