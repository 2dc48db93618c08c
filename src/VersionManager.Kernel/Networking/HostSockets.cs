using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using VersionManager.Contracts;
using VersionManager.Kernel.Processes;

namespace VersionManager.Kernel.Networking;

/// <summary>The ports that programs of the host itself hold, in the network namespace of this process.</summary>
public static class HostSockets
{
    private const string Listening = "0A",
        Connecting = "02",
        Accepting = "03",
        Unconnected = "07",
        // What an IPv4 address begins with in an IPv6 one (RFC 4291, section 2.5.5.2).
        Mapped = "0000000000000000FFFF0000";

    private static readonly string Loopback = Hexadecimal(IPAddress.Loopback);
    private static readonly ConcurrentDictionary<string, bool> Exempted = new();

    /// <summary>Makes a socket of this process hold its port for nobody, until the result is disposed of: it takes connections in
    /// the place of a guest.</summary>
    public static IDisposable Exempt(int descriptor) => new Exemption(descriptor);

    /// <summary>A program that takes what comes to one of some ports of an address, or of 127.0.0.1, as <c>nginx (process
    /// 812)</c>, and the port; null where none does.</summary>
    /// <param name="ports">The ports.</param>
    /// <param name="address">The host's address.</param>
    public static (ManagedPort Port, string Program, int Process)? FindHolder(IReadOnlySet<ManagedPort> ports, IPAddress address)
    {
        string own = Hexadecimal(address);
        foreach (TransportProtocol protocol in ports.Select(port => port.Protocol).Distinct())
        {
            foreach ((string at, int number, string socket) in Read(protocol))
            {
                bool isForAddress =
                    IsEvery(at) || at.EndsWith(own, StringComparison.Ordinal) || at.EndsWith(Loopback, StringComparison.Ordinal);
                var port = new ManagedPort(protocol, number);
                if (!isForAddress || !ports.Contains(port) || Exempted.ContainsKey(socket))
                    continue;
                (string program, int process) = FindProgram(socket);
                // It may have been closing, like the daemon's own listener for a version that has just stopped.
                if (Read(protocol).Any(open => open.Socket == socket))
                    return (port, program, process);
            }
        }
        return null;
    }

    /// <summary>The ports of the TCP connections that some processes are trying to open to some ports.</summary>
    internal static (int From, int To)[] FindConnecting(int[] ports, Func<int, bool> isWanted)
    {
        ILookup<string?, (int, int)> sockets = ReadTable("tcp")
            .Concat(ReadTable("tcp6"))
            .Where(fields => fields[3] == Connecting && ports.Contains(PortOf(fields[2])))
            .ToLookup(string? (fields) => $"socket:[{fields[9]}]", fields => (PortOf(fields[1]), PortOf(fields[2])));
        return sockets.Count == 0
            ? []
            :
            [
                .. OfEachProcess<(int, int)>(pid => isWanted(pid) ? [.. FilesOf(pid).SelectMany(file => sockets[file])] : [])
                    .Distinct(),
            ];
    }

    /// <summary>Whether a client's TCP handshake with one of some ports is unfinished.</summary>
    internal static bool HasHandshake(int[] ports) =>
        ports.Length > 0
        && ReadTable("tcp").Concat(ReadTable("tcp6")).Any(fields => fields[3] == Accepting && ports.Contains(PortOf(fields[1])));

    /// <summary>The inodes of the connections to Unix sockets with some file names, in any folder.</summary>
    internal static IEnumerable<string> FindUnixConnections(IReadOnlyCollection<string> names) =>
        from fields in names.Count == 0 ? [] : ReadTable("unix")
        where fields is [_, _, _, _, _, not "01", _, var path] && names.Contains(Path.GetFileName(path))
        select fields[6];

    /// <summary>Whether a program takes what comes to a port of an address.</summary>
    internal static bool IsHeld(ManagedPort port, IPAddress address)
    {
        string own = Hexadecimal(address);
        return Read(port.Protocol)
            .Any(held =>
                held.Port == port.Port && (IsEvery(held.Address) || held.Address.EndsWith(own, StringComparison.Ordinal))
            );
    }

    /// <summary>Which of some ports programs hold at one of the host's addresses only, and at which, as a resolver does at
    /// 127.0.0.53.</summary>
    /// <param name="ports">The ports.</param>
    public static IReadOnlyList<(IPAddress Address, ManagedPort Port)> FindHeld(IReadOnlySet<ManagedPort> ports)
    {
        (IPAddress Address, ManagedPort Port)[] held =
        [
            .. from protocol in ports.Select(port => port.Protocol).Distinct()
            from socket in Read(protocol)
            let port = new ManagedPort(protocol, socket.Port)
            where ports.Contains(port) && !IsEvery(socket.Address) && IsVersion4(socket.Address)
            where !Exempted.ContainsKey(socket.Socket)
            select (AddressOf(socket.Address), port),
        ];
        if (held.Length == 0)
            return [];
        // Others are of the daemon, which stands for peers.
        HashSet<IPAddress> own = Addresses();
        return [.. held.Where(port => IPAddress.IsLoopback(port.Address) || own.Contains(port.Address)).Distinct()];
    }

    /// <summary>The host's addresses.</summary>
    internal static HashSet<IPAddress> Addresses() =>
        [
            .. NetworkInterface
                .GetAllNetworkInterfaces()
                .SelectMany(link => link.GetIPProperties().UnicastAddresses)
                .Select(address => address.Address),
        ];

    /// <summary>The sockets that take what comes: their addresses, as the kernel writes them, ports and names.</summary>
    private static IEnumerable<(string Address, int Port, string Socket)> Read(TransportProtocol protocol)
    {
        bool isTcp = protocol == TransportProtocol.Tcp;
        foreach (string version in new[] { "", "6" })
        {
            IEnumerable<string[]> sockets = ReadTable($"{(isTcp ? "tcp" : "udp")}{version}");
            // Listening ones come first, and a host may have very many others.
            sockets = isTcp
                ? sockets.TakeWhile(fields => fields[3] == Listening)
                : sockets.Where(fields => fields[3] == Unconnected);
            foreach (string[] fields in sockets)
                yield return (fields[1].Split(':')[0], PortOf(fields[1]), $"socket:[{fields[9]}]");
        }
    }

    private static bool IsEvery(string address) => address.All(digit => digit == '0');

    private static bool IsVersion4(string address) =>
        address.Length == Loopback.Length || address.StartsWith(Mapped, StringComparison.Ordinal);

    private static IPAddress AddressOf(string address) =>
        new(
            BitConverter.GetBytes(
                uint.Parse(address[^Loopback.Length..], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture)
            )
        );

    // The kernel writes an address as it is in memory: as a number of the processor's byte order.
    private static string Hexadecimal(IPAddress address) =>
        BitConverter.ToUInt32(address.GetAddressBytes()).ToString("X8", CultureInfo.InvariantCulture);

    private static (string Program, int Process) FindProgram(string socket) =>
        OfEachProcess<(string, int)>(pid =>
                FilesOf(pid).Contains(socket) ? [($"{File.ReadAllText($"/proc/{pid}/comm").Trim()} (process {pid})", pid)] : []
            )
            .FirstOrDefault(("a program of the host", 0));

    private static IEnumerable<string?> FilesOf(int pid) =>
        Directory.EnumerateFiles($"/proc/{pid}/fd").Select(file => new FileInfo(file).LinkTarget);

    private static IEnumerable<T> OfEachProcess<T>(Func<int, T[]> read) =>
        ProcessStatus
            .Ids()
            .SelectMany(pid =>
            {
                try
                {
                    return read(pid);
                }
                catch (Exception error) when (error is IOException or UnauthorizedAccessException)
                {
                    // The process has ended in the meantime, or is another user's.
                    return [];
                }
            });

    // Number, local address, remote address, state, ..., inode (proc(5)).
    private static IEnumerable<string[]> ReadTable(string name) =>
        File.Exists($"/proc/self/net/{name}")
            ? File.ReadLines($"/proc/self/net/{name}")
                .Skip(1)
                .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            : [];

    private static int PortOf(string endpoint) =>
        int.Parse(endpoint.Split(':')[1], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);

    private sealed class Exemption : IDisposable
    {
        private readonly string _socket;

        public Exemption(int descriptor)
        {
            _socket = new FileInfo($"/proc/self/fd/{descriptor}").LinkTarget!;
            Exempted[_socket] = true;
        }

        public void Dispose() => Exempted.TryRemove(_socket, out _);
    }
}
