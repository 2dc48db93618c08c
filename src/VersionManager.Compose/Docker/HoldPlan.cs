using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;

namespace VersionManager.Compose.Docker;

/// <summary>The firewall rules, names and addresses with which clients are held.</summary>
internal static partial class HoldPlan
{
    /// <summary>The rules stop working after this many seconds, unless they are loaded again.</summary>
    public const int LifetimeSeconds = 15;

    private static readonly string[] Families = ["bridge", "inet"];

    /// <summary>Deletes the tables, also if they do not exist.</summary>
    public static string Removal(string table) =>
        string.Concat(Families.Select(family => $"table {family} {table}\ndelete table {family} {table}\n"));

    /// <summary>Drops the first packet of new connections, which clients repeat. The chains run before Docker's NAT.</summary>
    /// <param name="table">The tables' name.</param>
    /// <param name="own">The container's addresses.</param>
    /// <param name="published">The host's addresses that lead there, which may be wildcards.</param>
    /// <param name="admitsProxy">Whether the host's own processes can still reach the container's addresses.</param>
    public static string Rules(string table, IPEndPoint[] own, IPEndPoint[] published, bool admitsProxy = false)
    {
        static string Match(IPEndPoint to) =>
            IsWildcard(to) ? "fib daddr type local"
            : to.AddressFamily == AddressFamily.InterNetwork ? $"ip daddr {to.Address}"
            : $"ip6 daddr {to.Address}";
        static string Chain(string hook, IEnumerable<IPEndPoint> targets) =>
            $"chain {hook} {{ type filter hook {hook} priority -300;\n"
            + string.Concat(
                targets.Select(to => $"{Match(to)} tcp dport {to.Port} tcp flags & (syn|ack) == syn meta l4proto @live drop\n")
            )
            + "}\n";
        string live = $"set live {{ type inet_proto; flags timeout; elements = {{ tcp timeout {LifetimeSeconds}s }} }}\n";
        IPEndPoint[] all = [.. own, .. published];
        return Removal(table)
            + $"table bridge {table} {{\n{live}{Chain("prerouting", own)}}}\n"
            + $"table inet {table} {{\n{live}{Chain("prerouting", all)}{Chain("output", admitsProxy ? published : all)}}}\n";
    }

    /// <summary>The host's connections at the published ports, less its connections to the container.</summary>
    /// <remarks>Programs of the host that use the container's own address make it negative.</remarks>
    public static int ProxyBacklog((IPEndPoint Local, IPEndPoint Remote)[] open, IPEndPoint[] own, IPEndPoint[] published) =>
        open.Count(each => published.Any(to => to.Equals(each.Local) || (IsWildcard(to) && to.Port == each.Local.Port)))
        - open.Count(each => own.Contains(each.Remote));

    /// <summary>The remote ends of a port's established connections, in the rows of /proc/net/tcp.</summary>
    public static IEnumerable<string> Clients(IEnumerable<string> rows, int port) =>
        from row in rows
        let fields = row.Split(' ', StringSplitOptions.RemoveEmptyEntries)
        where fields is [_, var local, _, "01", ..] && local.EndsWith($":{port:X4}", StringComparison.Ordinal)
        select fields[2];

    /// <summary>Lines of /etc/hosts.</summary>
    /// <param name="endpoint">The server in one of the client's networks.</param>
    /// <param name="tag">Marks the lines.</param>
    /// <param name="taken">The names of the client's other neighbours. Another project may also have a service db.</param>
    public static string Pins(Endpoint endpoint, string tag, IEnumerable<string> taken)
    {
        string names = string.Join(
            ' ',
            endpoint.Names.Except(taken, StringComparer.OrdinalIgnoreCase).Where(name => HostName().IsMatch(name))
        );
        return string.Concat(endpoint.Addresses.Select(address => $"{address}\t{names} # {tag}\n"));
    }

    public static string WithoutPins(string hosts, string tag) =>
        string.Join('\n', hosts.Split('\n').Where(line => !line.EndsWith($" # {tag}", StringComparison.Ordinal)));

    /// <summary>Counts the free addresses below the server's, which Docker would give to a starting container.</summary>
    public static int CountGaps(IPNetwork range, IPAddress server, IEnumerable<IPAddress> used)
    {
        static long Number(IPAddress address) => BinaryPrimitives.ReadUInt32BigEndian(address.GetAddressBytes());
        (long first, long own) = (Number(range.BaseAddress) + 1, Number(server));
        return (int)Math.Max(0, own - first - used.Select(Number).Distinct().Count(number => number >= first && number < own));
    }

    private static bool IsWildcard(IPEndPoint to) => to.Address.Equals(IPAddress.Any) || to.Address.Equals(IPAddress.IPv6Any);

    [GeneratedRegex(@"^[A-Za-z0-9_][A-Za-z0-9_.-]*\z")]
    private static partial Regex HostName();
}
