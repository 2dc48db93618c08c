using System.Diagnostics;
using System.Net;
using System.Text;
using System.Text.Json;
using VersionManager.Bench.Peers;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;

namespace VersionManager.Bench.Web;

/// <summary>A way for HTTP clients to reach nginx.</summary>
/// <param name="Name">The column's name.</param>
/// <param name="Endpoint">Where clients connect.</param>
/// <param name="Proxies">The processes that requests pass through, if any.</param>
internal sealed record WebTarget(string Name, IPEndPoint Endpoint, params int[] Proxies)
{
    /// <summary>Where wrk runs; null for the usual client.</summary>
    public LabHost? Client { get; init; }
}

/// <summary>Starts the targets of a comparison, the baseline first, and stops them again.</summary>
internal sealed class WebTargets(Lab lab, LabHost host, string daemonPath) : IAsyncDisposable
{
    private const int NginxPort = 8000,
        HaProxyPort = 8001,
        YarpPort = 8002,
        SinglePort = 8003,
        NoStrategyPort = 8004,
        ManagedPort = 8005;

    private readonly string _folder = Directory.CreateTempSubdirectory("vmbench-web-").FullName;
    private readonly LabNode _node = new([.. host.Enter, daemonPath], "{}");
    private readonly List<Process> _servers = [];

    /// <summary>Reverse proxies on the node. All forward to a guest, so their packets take the same path.</summary>
    public async Task<WebTarget[]> StartProxiesAsync()
    {
        GuestInfo guest = await RunSingleAsync();
        await RunAsync(Release("no-strategy") with { Gateway = Gateway(NoStrategyPort) }, NginxPort);
        string upstream = $"{guest.PrivateAddress}:{NginxPort}";
        string[] haproxy = ["haproxy", "-db", "-f", WriteHaProxyConfiguration(upstream)];
        string[] yarp = [Path.Combine(AppContext.BaseDirectory, "bare-yarp"), $"{At(YarpPort)}", $"http://{upstream}"];
        return
        [
            new("HAProxy", At(HaProxyPort), await StartServerAsync(host, HaProxyPort, haproxy)),
            new("bare YARP", At(YarpPort), await StartServerAsync(host, YarpPort, yarp)),
            new("gateway, single", At(SinglePort), await _node.GatewayProcessAsync("single")),
            new("gateway, no strategy", At(NoStrategyPort), await _node.GatewayProcessAsync("no-strategy")),
        ];
    }

    /// <summary>Only the gateway with the single strategy.</summary>
    public async Task<WebTarget> StartGatewayAsync(string name)
    {
        await RunSingleAsync();
        return new(name, At(SinglePort), await _node.GatewayProcessAsync("single"));
    }

    /// <summary>nginx without a proxy: on a host with no rules, on the node, behind a container's NAT, and in a guest.</summary>
    public async Task<WebTarget[]> StartPortsAsync()
    {
        LabHost bare = await lab.AddHostAsync("bare"),
            nat = await lab.AddHostAsync("nat"),
            container = await lab.AddInnerAsync(nat);
        await Subprocess.RunAsync([.. nat.Enter, "sysctl", "-qw", "net.ipv4.ip_forward=1"]);
        await Subprocess.RunAsync(
            [.. nat.Enter, "nft", "-f", "-"],
            $$"""
            table ip bench {
              chain pre { type nat hook prerouting priority dstnat; tcp dport {{NginxPort}} dnat to {{container.Address}}; }
            }
            """
        );
        string configuration = Write("nginx.conf", Nginx.Configuration(NginxPort));
        foreach (LabHost place in new[] { bare, host, container })
            await StartServerAsync(place, NginxPort, Nginx.Command(configuration, _folder));
        await RunAsync(Release("managed") with { Ports = [$"tcp/{ManagedPort}"] }, ManagedPort);
        return
        [
            new("nginx on the host", At(NginxPort)),
            new("managed port", At(ManagedPort)),
            new("managed port, routed client", At(ManagedPort)) { Client = await AddRoutedClientAsync() },
            new("host without a daemon", new IPEndPoint(bare.Address, NginxPort)),
            new("kernel NAT", new IPEndPoint(nat.Address, NginxPort)),
        ];
    }

    public async ValueTask DisposeAsync()
    {
        foreach (Process server in _servers)
            await Subprocess.EndAsync(server);
        await _node.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private static ReleaseManifest Release(string application) =>
        new()
        {
            Application = application,
            Version = new Version(1, 0),
            Start = Nginx.Command("/app/nginx.conf", "/tmp"),
            Files = [],
        };

    // Parsed, so that all other fields have the defaults that users get.
    private static GatewayManifest Gateway(int port) =>
        ReleaseManifestReader.ReadGateway(JsonElement.Parse($$"""{ "listen": "tcp/{{port}}", "upstream": {{NginxPort}} }"""));

    private IPEndPoint At(int port) => new(host.Address, port);

    private Task<GuestInfo> RunSingleAsync() =>
        RunAsync(Release("single") with { Gateway = Gateway(SinglePort), Strategy = ReleaseStrategy.Single }, NginxPort);

    private Task<GuestInfo> RunAsync(ReleaseManifest release, int port) =>
        _node.RunAsync(release, "nginx.conf", Encoding.UTF8.GetBytes(Nginx.Configuration(port)));

    /// <summary>A client whose address is outside the node's subnet, so that the flow cache does not carry it.</summary>
    private async Task<LabHost> AddRoutedClientAsync()
    {
        const string Address = "192.0.2.1";
        LabHost client = await lab.AddHostAsync("routed");
        await Subprocess.RunAsync($"ip -n {client.Namespace} addr add {Address} dev eth0");
        await Subprocess.RunAsync($"ip -n {client.Namespace} route add {host.Address} dev eth0 src {Address}");
        await Subprocess.RunAsync($"ip -n {host.Namespace} route add {Address} via {client.Address}");
        return client;
    }

    private async Task<int> StartServerAsync(LabHost place, int port, string[] command)
    {
        Process server = Subprocess.StartSilent([.. place.Enter, .. command]);
        _servers.Add(server);
        await Listening.WaitAsync(place, port);
        return server.Id;
    }

    private string WriteHaProxyConfiguration(string upstream) =>
        Write(
            "haproxy.cfg",
            $"""
            global
              maxconn 400
            listen web
              mode http
              option forwardfor
              timeout connect 5s
              timeout client 1m
              timeout server 1m
              bind {At(HaProxyPort)}
              server nginx {upstream}

            """
        );

    private string Write(string name, string content)
    {
        string path = Path.Combine(_folder, name);
        File.WriteAllText(path, content);
        return path;
    }
}
