using System.Collections.Immutable;
using System.Globalization;
using System.Text.RegularExpressions;
using VersionManager.Contracts;

namespace VersionManager.ProxyService.Hosting;

/// <summary>Finds out on which of its managed ports an application takes new flows, from its guest's socket lists
/// (proc(5), <c>/proc/net/tcp</c>).</summary>
internal static class ListeningPorts
{
    // The states of a TCP socket that listens, and of a UDP socket that is connected to nobody.
    private const string Listens = "0A",
        IsUnconnected = "07";

    private const string AnyAddress = "[0-9A-F]+";

    private static readonly string[] Lists = ["tcp", "tcp6", "udp", "udp6"];

    /// <summary>The command line that prints the sockets at these ports, in a guest with a kernel of its own. Its exit status
    /// says nothing.</summary>
    public static IReadOnlyList<string> Command(IEnumerable<ManagedPort> ports) =>
        ["grep", "-hsE", Pattern(ports), .. Lists.Select(list => "/proc/net/" + list)];

    /// <summary>Those of the ports that are found in the network of a process; none where it has ended.</summary>
    /// <param name="process">The process's number.</param>
    /// <param name="ports">The ports.</param>
    /// <param name="onLoopback">Whether to find the sockets on loopback addresses in place of the others.</param>
    /// <param name="onlyLocalhost">Whether to ignore every address but 127.0.0.1.</param>
    public static IReadOnlySet<ManagedPort> Find(
        int process,
        IEnumerable<ManagedPort> ports,
        bool onLoopback = false,
        bool onlyLocalhost = false
    )
    {
        var wanted = new Regex(Pattern(ports, onlyLocalhost ? "[0F]*0100007F" : AnyAddress), RegexOptions.CultureInvariant);
        HashSet<ManagedPort> missing = [.. ports],
            found = [];
        try
        {
            // The kernel walks the host's whole hash table for each list, which takes about 10 ms of a handover's pause.
            foreach (string list in ListsInUse(process).Where(list => missing.Any(port => IsIn(list, port))))
            {
                string path = string.Create(CultureInfo.InvariantCulture, $"/proc/{process}/net/{list}");
                found.UnionWith(Parse(File.ReadLines(path).Where(line => wanted.IsMatch(line)), onLoopback));
                missing.ExceptWith(found);
            }
            return found;
        }
        catch (IOException)
        {
            return ImmutableHashSet<ManagedPort>.Empty;
        }
    }

    /// <summary>All TCP ports on which the network of a process listens; none where it has ended.</summary>
    public static IEnumerable<ManagedPort> FindAllTcp(int process)
    {
        try
        {
            string[] lines =
            [
                .. from list in ListsInUse(process).Intersect(["tcp", "tcp6"])
                from line in File.ReadLines(string.Create(CultureInfo.InvariantCulture, $"/proc/{process}/net/{list}"))
                where line.Contains($":0000 {Listens} ", StringComparison.Ordinal)
                select line,
            ];
            return Parse(lines).Union(Parse(lines, onLoopback: true));
        }
        catch (IOException)
        {
            return [];
        }
    }

    /// <summary>Whether the network of a process has an IPv6 TCP socket. Unlike a list of them, that takes no time.</summary>
    public static bool HasTcp6(int process)
    {
        try
        {
            return ListsInUse(process).Contains("tcp6");
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>The lists that are not empty in the network of a process, by the kernel's counters.</summary>
    public static IEnumerable<string> ListsInUse(int process)
    {
        string path = string.Create(CultureInfo.InvariantCulture, $"/proc/{process}/net/sockstat");
        string[][] counters =
        [
            .. new[] { path, path + "6" }.Where(File.Exists).SelectMany(File.ReadLines).Select(line => line.Split(' ')),
        ];
        return Lists.Where(list =>
            counters.Any(words =>
                words is [string name, "inuse", not "0", ..] && name.Equals(list + ":", StringComparison.OrdinalIgnoreCase)
            )
        );
    }

    /// <summary>The ports in lines that the command line printed. A socket of the loopback address takes no flows of
    /// others.</summary>
    public static IReadOnlySet<ManagedPort> Parse(IEnumerable<string> lines, bool onLoopback = false)
    {
        var ports = new HashSet<ManagedPort>();
        foreach (string line in lines)
        {
            // The number, the local address and port, the remote ones, the state.
            string[] words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            if (words.Length < 4 || words[1].Split(':') is not [string address, string port] || IsLoopback(address) != onLoopback)
                continue;
            ports.Add(
                new ManagedPort(
                    words[3] == Listens ? TransportProtocol.Tcp : TransportProtocol.Udp,
                    int.Parse(port, NumberStyles.HexNumber, CultureInfo.InvariantCulture)
                )
            );
        }
        return ports;
    }

    private static bool IsIn(string list, ManagedPort port) =>
        list.StartsWith(port.Protocol == TransportProtocol.Tcp ? "tcp" : "udp", StringComparison.Ordinal);

    private static string Pattern(IEnumerable<ManagedPort> ports, string address = AnyAddress)
    {
        string numbers = string.Join(
            '|',
            ports.Select(port => port.Port.ToString("X4", CultureInfo.InvariantCulture)).Distinct()
        );
        return $"^ *[0-9]+: {address}:({numbers}) [0-9A-F]+:0000 ({Listens}|{IsUnconnected}) ";
    }

    // 127.0.0.0/8 (also mapped to IPv6) and ::1, whose 32-bit words the kernel prints in the order of this machine's bytes.
    private static bool IsLoopback(string address) =>
        address.Length == 8 || address.StartsWith("0000000000000000FFFF0000", StringComparison.Ordinal)
            ? address.EndsWith("7F", StringComparison.Ordinal)
            : address == "00000000000000000000000001000000";
}
