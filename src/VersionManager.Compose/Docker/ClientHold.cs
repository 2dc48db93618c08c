using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using VersionManager.Recipes.Hooks;
using VersionManager.Recipes.Hosts;
using VersionManager.Recipes.Os;

namespace VersionManager.Compose.Docker;

/// <summary>Makes new connections wait while the service's container restarts or is replaced.</summary>
/// <param name="engine">The engine.</param>
/// <param name="key">Names the service, so that another process can release its clients.</param>
internal sealed class ClientHold(Engine engine, string key)
{
    private const int MostPlaceholders = 32;

    // Pins would point to the wrong address if the server crashed and got another, so they do not stay through a long copy.
    private static readonly TimeSpan ShortCopy = TimeSpan.FromSeconds(30);

    private readonly string _table = TableOf(key);
    private readonly PinnedNames _names = new(engine, TableOf(key));
    private readonly Lock _gate = new();
    private IPEndPoint[] _own = [];
    private IPEndPoint[] _published = [];
    private ConnectionDrain? _drain;
    private bool _isHolding;

    private static Tool Nft => Host.Command(Host.Locate("nft") ?? "/usr/sbin/nft", "--file", "-");

    /// <summary>Changes nothing.</summary>
    /// <exception cref="HookException">The host cannot hold clients.</exception>
    public void Check()
    {
        try
        {
            Nft.With("--check").Run(HoldPlan.Rules(_table, [new(IPAddress.Loopback, 1)], [new(IPAddress.Any, 1)]));
        }
        catch (HookException error)
        {
            throw new HookException($"vmcompose holds clients with nftables. Install that package. {error.Message}");
        }
    }

    /// <summary>Keeps the server's names and addresses valid through a restart. Clients notice nothing yet.</summary>
    /// <param name="server">The running container.</param>
    /// <param name="port">The server's port.</param>
    /// <param name="occupy">Starts a container in a network, which takes the lowest free address there.</param>
    /// <returns>Warnings about clients that will not be held.</returns>
    public List<string> Prepare(Container server, int port, Action<string> occupy)
    {
        List<string> warnings = [];
        Task pinned = _names.Add(server);
        foreach (Endpoint endpoint in server.Endpoints)
        {
            JsonNode network = engine.Inspect("network", endpoint.Network)
                ?? throw new HookException($"A network of {server.Name} was removed.");
            int gaps = endpoint.IsStatic ? 0 : CountGaps(network, IPAddress.Parse(endpoint.Addresses[0]));
            if ((string?)network["Driver"] != "bridge" || gaps > MostPlaceholders)
                warnings.Add($"Connections in the network {network["Name"]} can fail while {server.Name} restarts.");
            else
                Concurrently.ForEach([.. Enumerable.Range(0, gaps)], 4, _ => occupy(endpoint.Network));
        }
        IEnumerable<(string Address, int Port)> published = server.UsesHostNetwork ? [("", port)] : server.Published(port);
        _own = [.. server.Addresses.Select(each => new IPEndPoint(IPAddress.Parse(each), port))];
        _published =
        [
            .. published.Select(each => new IPEndPoint(
                each.Address == "" ? IPAddress.Any : IPAddress.Parse(each.Address),
                each.Port
            )),
        ];
        pinned.Wait();
        _drain = new(server.ProcessId, port, _own, _published);
        return warnings;
    }

    /// <summary>Holds new connections, and lets those finish that have just started.</summary>
    public void Start()
    {
        // Docker's proxy accepts a client before it connects to the container, and drops it when the container stops.
        if (_own is [_, ..] && _published is [_, ..])
        {
            Nft.Run(HoldPlan.Rules(_table, _own, _published, admitsProxy: true));
            _drain!.WaitForProxy();
        }
        Nft.Run(HoldPlan.Rules(_table, _own, _published));
        _isHolding = true;
        new Thread(Renew) { IsBackground = true }.Start();
        _drain!.WaitForNewConnections();
    }

    /// <summary>Lets clients connect.</summary>
    public void Admit()
    {
        lock (_gate)
        {
            _isHolding = false;
            Nft.Run(HoldPlan.Removal(_table));
        }
    }

    /// <summary>Undoes the names that this or an earlier process has pinned.</summary>
    /// <param name="holdsAgain">Whether a hold follows the copy. After a short one, it then finds the names in place.</param>
    public void Unpin(bool holdsAgain)
    {
        if (holdsAgain)
            _ = _names.RemoveLaterAsync(ShortCopy);
        else
            _names.Remove();
    }

    private static string TableOf(string key) =>
        $"vmcompose_{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)))[..12]}";

    private static int CountGaps(JsonNode network, IPAddress server)
    {
        JsonNode? pool = (network["IPAM"]?["Config"] as JsonArray ?? []).FirstOrDefault(each =>
            IPNetwork.TryParse((string?)each?["Subnet"], out IPNetwork subnet) && subnet.Contains(server)
        );
        if (pool is null)
            return 0;
        var range = IPNetwork.Parse((string?)pool["IPRange"] is [_, ..] stated ? stated : (string)pool["Subnet"]!);
        List<IPAddress> used =
        [
            .. from pair in network["Containers"] as JsonObject ?? []
            let address = ((string?)pair.Value!["IPv4Address"] ?? "").Split('/')[0]
            where address != ""
            select IPAddress.Parse(address),
        ];
        // Without a stated gateway, it is the first address.
        byte[] first = range.BaseAddress.GetAddressBytes();
        first[^1]++;
        used.Add(IPAddress.TryParse((string?)pool["Gateway"], out IPAddress? gateway) ? gateway : new(first));
        return HoldPlan.CountGaps(range, server, used);
    }

    private void Renew()
    {
        try
        {
            while (true)
            {
                Thread.Sleep(TimeSpan.FromSeconds(HoldPlan.LifetimeSeconds / 3));
                lock (_gate)
                {
                    if (!_isHolding)
                        return;
                    Nft.Run(HoldPlan.Rules(_table, _own, _published));
                }
            }
        }
        catch (HookException)
        {
            // The rules expire, and clients get errors instead of waiting. The source stays read-only.
        }
    }
}
