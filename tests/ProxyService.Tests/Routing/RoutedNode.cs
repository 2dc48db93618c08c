using System.Globalization;
using System.Net;
using VersionManager.Contracts;
using VersionManager.Guests.Links;
using VersionManager.Kernel.Networking;
using VersionManager.Kernel.Tools;
using VersionManager.ProxyService.Tests.Fakes;
using VersionManager.TestNetwork;

namespace VersionManager.ProxyService.Tests.Routing;

/// <summary>A node: a network namespace with a router, and guests that are network namespaces behind real guest links.</summary>
internal sealed class RoutedNode : IDisposable
{
    private readonly Dictionary<string, (NetworkNamespace Namespace, IPAddress Private)> _guests = [];
    private readonly List<GuestLink> _links = [];
    private readonly LinkKeeper _keeper;
    private readonly string _stateFile = Path.GetTempFileName();
    private readonly string[] _options;

    /// <summary>The option by which a node does everything as on kernels before 5.16.</summary>
    public const string OfOlderKernels = "flowCacheByFilters=true";

    public RoutedNode(TestSwitch network, string hint, IPAddress address, params string[] options)
    {
        Address = address;
        _options = options;
        Namespace = network.AddHost(hint, address);
        if (Ip6 is { } ip6)
            Namespace.Ip("addr", "add", $"{ip6}/64", "dev", "eth0", "nodad");
        Share(Namespace);
        _keeper = new LinkKeeper(NodeTools.In(Namespace));
        Router = new RouterProcess(Namespace, address.ToString(), _stateFile, options);
    }

    public IPAddress Address { get; }

    /// <summary>The host's IPv6 address, where the options give it one.</summary>
    public IPAddress? Ip6 => AddressIn("ip6=");

    /// <summary>The address at which peers reach the node.</summary>
    public IPAddress KnownAs => AddressIn("advertised=") ?? Address;

    public NetworkNamespace Namespace { get; }

    public RouterProcess Router { get; private set; }

    public NetworkNamespace this[string version] => _guests[version].Namespace;

    public IPAddress PrivateAddressOf(string version) => _guests[version].Private;

    public Task AddGuestAsync(string version, int slot, params string[] hostPorts) =>
        AddGuestAsync(version, slot, shadow: null, hostPorts);

    /// <summary>Adds a guest; <see cref="Table(string, string[])"/> leaves it out unless its name is a version.</summary>
    public async Task AddGuestAsync(
        string version,
        int slot,
        ShadowFilter? shadow,
        string[] hostPorts,
        bool loopbackClients = false
    )
    {
        NodeNetwork place = new(Address, 24, null, "eth0", 1500)
        {
            Ip6 = Ip6 is { } ip6 ? new Ip6Network(ip6, IPNetwork.Parse("fd77::/64")) : null,
            Advertised = AddressIn("advertised="),
        };
        GuestLink link = new(place, slot)
        {
            TranslatesAfterRouting = _options.Contains(OfOlderKernels),
            HostPorts = new HostPorts([.. hostPorts.Select(ManagedPort.Parse)]),
            LoopbackClients = loopbackClients,
            Shadow = shadow,
        };
        ToolRunner commands = NodeTools.In(Namespace);
        await GuestLink.PrepareNodeAsync(commands, default);
        (NetworkNamespace guest, link) = link.MakeGuest(commands);
        // As runc does.
        foreach ((string setting, string value) in link.GuestSettings)
            guest.Run("sysctl", "-qw", $"{setting}={value}");
        Share(guest);
        _guests.Add(version, (guest, link.PrivateAddress));
        _links.Add(link);
    }

    private IPAddress? AddressIn(string prefix) =>
        _options.FirstOrDefault(option => option.StartsWith(prefix, StringComparison.Ordinal)) is { } option
            ? IPAddress.Parse(option[prefix.Length..])
            : null;

    /// <summary>Keeps the tests that share a network from affecting each other.</summary>
    private static void Share(NetworkNamespace place) =>
        place.Run(
            "sysctl",
            "-qew",
            // Tests serve at these ports, which the kernel would otherwise give to the clients of other tests.
            "net.ipv4.ip_local_reserved_ports=40001-40099",
            // By default an address gets six ICMP errors, and then one a second.
            "net.ipv4.icmp_ratelimit=0",
            "net.ipv6.icmp.ratelimit=0"
        );

    /// <summary>Puts back what other programs removed, as the daemon does; answers what the router put back.</summary>
    public async Task<IReadOnlyList<string>> RepairAsync()
    {
        IReadOnlyList<string> restored = await Router.DoAsync("repair True");
        await _keeper.RepairAsync(_links, default);
        return restored;
    }

    /// <summary>The table with these versions ready, in the format of the router's process.</summary>
    public string Table(string defaultVersion, params string[] ready) => Table(defaultVersion, ready, []);

    /// <summary>The same, with pairs of a version and its predecessor.</summary>
    public string Table(string defaultVersion, string[] ready, (string Version, string From)[] predecessors)
    {
        Dictionary<string, string> after = predecessors.ToDictionary(p => p.Version, p => $":after-{_guests[p.From].Private}");
        IEnumerable<string> guests = _guests
            .Where(g => Version.TryParse(g.Key, out _))
            .Select(g =>
                $"App:{g.Key}@{g.Value.Private}{(ready.Contains(g.Key) ? "" : ":starting")}{after.GetValueOrDefault(g.Key)}"
                + (_links.Any(link => link.LoopbackClients && link.PrivateAddress.Equals(g.Value.Private)) ? ":loopback" : "")
            );
        IEnumerable<string> ports = Enumerable.Range(7000, 20).SelectMany(p => new[] { $"tcp/{p}=App", $"udp/{p}=App" });
        string maximal = ready.OrderBy(Version.Parse).LastOrDefault() ?? "-";
        return $"App:{maximal}:{defaultVersion} {string.Join(' ', guests)} {string.Join(' ', ports)}";
    }

    /// <summary>Whether the kernel's rules let flows of a version to a peer pass the daemon.</summary>
    public bool IsCarried(string version, IPAddress peer) =>
        Namespace
            .Run("nft", "list", "set", "ip", "vmproxy", "carried")
            .Contains($"{_guests[version].Private} . {peer} ", StringComparison.Ordinal);

    /// <summary>The version port of a managed port here.</summary>
    public int VersionPort(string version, string port) =>
        File.ReadLines(_stateFile + ".ports")
            .Select(l => l.Split(' '))
            .Where(w => w[1] == version && w[2] == port)
            .Select(w => int.Parse(w[3], CultureInfo.InvariantCulture))
            .Single();

    /// <summary>The nodes that the router has on disk.</summary>
    public IReadOnlyList<string> KnownNodes
    {
        get => [.. File.ReadLines(_stateFile)];
        set => File.WriteAllLines(_stateFile, value);
    }

    /// <summary>Starts the router again, with the nodes that it knew unless it is <paramref name="forgetful"/>, and without the
    /// option that begins with <paramref name="without"/>.</summary>
    public void Restart(bool forgetful = false, string? without = null)
    {
        Router.Dispose();
        if (forgetful)
            File.Delete(_stateFile);
        Router = new RouterProcess(
            Namespace,
            Address.ToString(),
            _stateFile,
            [.. _options.Where(option => without is null || !option.StartsWith(without, StringComparison.Ordinal))]
        );
    }

    public void Dispose()
    {
        Router.Dispose();
        foreach ((NetworkNamespace guest, _) in _guests.Values)
            guest.Dispose();
        Namespace.Dispose();
        File.Delete(_stateFile);
        File.Delete(_stateFile + ".ports");
    }

    /// <summary>The counters of a version, by name.</summary>
    public async Task<Dictionary<string, long>> UsageAsync(string version)
    {
        string line = (await Router.DoAsync("snapshot")).Single(l =>
            l.Contains($"Version = {version},", StringComparison.Ordinal)
        );
        return line.Split(", ")
            .Select(f => f.Split(" = "))
            .Where(f => f.Length == 2 && long.TryParse(f[1], out _))
            .ToDictionary(f => f[0], f => long.Parse(f[1], System.Globalization.CultureInfo.InvariantCulture));
    }

    /// <summary>The counters including everything of earlier tests: waits for a new reading, since there is at most one a
    /// second.</summary>
    public async Task<Dictionary<string, long>> SettledUsageAsync(string version)
    {
        System.Diagnostics.Stopwatch passed = System.Diagnostics.Stopwatch.StartNew();
        Dictionary<string, long> now;
        do now = await UsageAsync(version);
        while (passed.Elapsed < TimeSpan.FromSeconds(2.5));
        return now;
    }
}
