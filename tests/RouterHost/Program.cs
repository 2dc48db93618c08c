using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Wire;
using VersionManager.DataPath;
using VersionManager.DataPath.Peers;
using VersionManager.DataPath.Routes;
using VersionManager.DataPath.Routing;
using VersionManager.DataPath.Usage;
using VersionManager.Kernel.Tools;

namespace VersionManager.RouterHost;

/// <summary>
/// A node's router as its own process, for tests: it runs in a network namespace, reads commands from standard input, and answers
/// on standard output. Arguments: node address, state file, options as key=value.
/// </summary>
internal static class Program
{
    private static async Task<int> Main(string[] arguments)
    {
        Host host = new(arguments[1], IPAddress.Parse(arguments[0]));
        RouterOptions options = new()
        {
            NodeAddress = IPAddress.Parse(arguments[0]),
            Uplink = "eth0",
            Observer = host,
            Waiter = host,
            PeerStreams = host,
            PeerStore = host,
            VersionPortStore = host,
        };
        foreach (string option in arguments[2..])
            options = With(options, option.Split('='));
        await using Router router = new(options);
        host.Say("up");
        // Lines: "start TABLE", "table TABLE", "decide Ready", "connect ADDRESS PURPOSE", "snapshot", "resources",
        // "paths", "warnings", "clients", "disconnect VERSION", "repair THOROUGH", "forget ADDRESS", "remove", "quit",
        // "watch VERSION", "drain STEP", "trace STEP".
        while (await Console.In.ReadLineAsync() is { } line)
        {
            string[] words = line.Split(' ', 2);
            try
            {
                if (!await ExecuteAsync(host, router, words[0], words.Length > 1 ? words[1] : ""))
                    break;
                host.Say("done");
            }
#pragma warning disable CA1031 // The test gets the error.
            catch (Exception error)
#pragma warning restore CA1031
            {
                host.Say("error " + error.ToString().ReplaceLineEndings(" "));
            }
        }

        return 0;
    }

    private static async Task<bool> ExecuteAsync(Host host, Router router, string verb, string rest)
    {
        switch (verb)
        {
            case "start":
                await router.StartAsync(Parse(rest), default);
                break;
            case "table":
                await router.ApplyAsync(Parse(rest), default);
                break;
            case "decide":
                host.Decide(Enum.Parse<StreamStatus>(rest));
                break;
            case "connect":
                await ConnectAsync(host, router, rest.Split(' '));
                break;
            case "snapshot":
                foreach (VersionUsage usage in router.Snapshot().Versions)
                    host.Say("usage " + usage with { Peers = [] });
                foreach (PeerInfo peer in router.Snapshot().Peers)
                    host.Say($"peer {peer.Address} {peer.State}");
                foreach ((DropReason reason, long count) in router.Snapshot().Dropped.Where(d => d.Value > 0))
                    host.Say(string.Create(CultureInfo.InvariantCulture, $"dropped {reason} {count}"));
                host.Say(string.Create(CultureInfo.InvariantCulture, $"memory {Environment.WorkingSet}"));
                break;
            case "users":
                foreach (VersionUsage usage in router.Snapshot().Versions)
                foreach (PeerUse peer in usage.Peers)
                    host.Say($"peer {usage.Version} {peer.Address}");
                break;
            case "resources":
                long managed = GC.GetTotalMemory(forceFullCollection: true);
                // Libraries are loaded by need, and stay open.
                int descriptors = Directory
                    .GetFiles("/proc/self/fd")
                    .Count(descriptor => new FileInfo(descriptor).LinkTarget?.EndsWith(".dll", StringComparison.Ordinal) != true);
                host.Say(
                    string.Create(CultureInfo.InvariantCulture, $"resources {managed} {Environment.WorkingSet} {descriptors}")
                );
                break;
            case "paths":
                foreach (PathInfo path in router.Paths())
                    host.Say($"path {path.Peer} {path.Application} {path.Version} {path.Reason} {string.Join(',', path.Ports)}");
                break;
            case "warnings":
                foreach (string warning in router.Fallbacks())
                    host.Say("warning " + warning);
                break;
            case "clients":
                foreach (ClientFlows client in router.Clients())
                    host.Say($"client {client.Version} {client.Client} {client.OpenFlows}");
                break;
            case "disconnect":
                router.DisconnectClients(new ReleaseKey("App", Version.Parse(rest)));
                break;
            case "watch":
                host.Drain?.Dispose();
                host.Drain = new DrainCommands(router, Version.Parse(rest));
                await host.Drain.RunAsync("ready");
                break;
            case "drain":
                await host.Drain!.RunAsync(rest);
                break;
            case "trace":
                await TraceCommands.RunAsync(router.Tracer, rest.Split(' '), host.Say);
                break;
            case "repair":
                foreach (string restored in await router.RepairAsync(bool.Parse(rest), default))
                    host.Say("restored " + restored);
                break;
            case "forget":
                router.Forget(IPAddress.Parse(rest));
                break;
            case "remove":
                await router.RemoveRulesAsync(default);
                break;
            default:
                return false;
        }

        return true;
    }

    private static async Task ConnectAsync(Host host, Router router, string[] words)
    {
        using PeerStream stream = await router.Connector.ConnectAsync(
            IPAddress.Parse(words[0]),
            words[1],
            "App",
            new Version(1, 0),
            default
        );
        using StreamReader reader = new(stream);
        host.Say("peersays " + await reader.ReadLineAsync());
        if (stream.IsUncertified)
            host.Say("peer uncertified");
    }

    private static RouterOptions With(RouterOptions options, string[] pair) =>
        pair[0] switch
        {
            "ip6" => options with { Ip6Address = IPAddress.Parse(pair[1]) },
            "advertised" => options with { AdvertisedAddress = IPAddress.Parse(pair[1]) },
            "subnet" => options with { Subnet = IPNetwork.Parse(pair[1]) },
            "udpIdle" => options with { UdpIdleTimeout = TimeSpan.Parse(pair[1], CultureInfo.InvariantCulture) },
            "peerSilence" => options with { PeerSilence = TimeSpan.Parse(pair[1], CultureInfo.InvariantCulture) },
            "connectTimeout" => options with { ConnectTimeout = TimeSpan.Parse(pair[1], CultureInfo.InvariantCulture) },
            "unmanaged" => options with { Unmanaged = Enum.Parse<UnmanagedPolicy>(pair[1]) },
            "offload" => options with { Offload = bool.Parse(pair[1]) },
            "flowCache" => options with { FlowCache = bool.Parse(pair[1]) },
            "flowCacheByFilters" => options with { FlowCacheByFilters = bool.Parse(pair[1]) },
            "threads" => options with { Threads = int.Parse(pair[1], CultureInfo.InvariantCulture) },
            "fleet" => options with { Authentication = Member(pair[1]) },
            "older" => WithOlder(options, IPAddress.Parse(pair[1])),
            "nftServer" => options with { Tools = new ToolRunner { NftServer = pair[1].Split(' ') } },
            _ => throw new ArgumentException($"'{pair[0]}' is no option."),
        };

    private static RouterOptions WithOlder(RouterOptions options, IPAddress peer)
    {
        options.Authentication.Join(options.Authentication.Certificate, [peer]);
        return options;
    }

    // Of a fleet, by the files in a folder; "-" for a certificate that is lost.
    private static PeerAuthentication Member(string folder)
    {
        PeerAuthentication authentication = new();
        authentication.Join(
            folder == "-" ? null : new NodeCertificate(Read("certificate"), Read("key"), [Read("authority")]),
            older: []
        );
        return authentication;

        string Read(string name) => File.ReadAllText($"{folder}/{name}.pem");
    }

    // "App:MAXIMAL:DEFAULT[:MARKS] App:VERSION@ADDRESS[:starting][:ip4][:loopback][:after-ADDRESS] tcp/7000=App[:screened][:ip4]"
    // in any order. "-" for none. "+App:..." holds its clients.
    private static RouteTable Parse(string text)
    {
        List<RouteApplication> applications = [];
        List<RouteGuest> guests = [];
        List<RoutePort> ports = [];
        foreach (string word in text.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            string[] parts = word.TrimStart('+', '!').Split(':', '@', '=');
            if (word.Contains('=', StringComparison.Ordinal))
                ports.Add(
                    new RoutePort(ManagedPort.Parse(parts[0]), parts[1])
                    {
                        IsScreened = parts.Contains("screened"),
                        IsIp4Only = parts.Contains("ip4"),
                    }
                );
            else if (word.Contains('@', StringComparison.Ordinal))
                guests.Add(
                    new RouteGuest(
                        parts[0],
                        Version.Parse(parts[1]),
                        IPAddress.Parse(parts[2]),
                        Ready: !parts.Contains("starting"),
                        parts.FirstOrDefault(part => part.StartsWith("after-", StringComparison.Ordinal)) is { } after
                            ? IPAddress.Parse(after["after-".Length..])
                            : null
                    )
                    {
                        HasIp6 = !parts.Contains("ip4"),
                        LoopbackClients = parts.Contains("loopback"),
                    }
                );
            else
                applications.Add(
                    new RouteApplication(
                        parts[0],
                        Optional(parts[1]),
                        Optional(parts[2]),
                        parts.Length > 3 ? ulong.Parse(parts[3], CultureInfo.InvariantCulture) : 0
                    )
                    {
                        HoldsClients = word[0] is '+' or '!',
                        FencesPeers = word[0] == '!',
                        LoopbackClients = text.Contains(":loopback", StringComparison.Ordinal),
                    }
                );
        }

        return new RouteTable(applications, guests, ports) { ScreensEphemeralPorts = ports.Exists(port => port.IsScreened) };
    }

    private static Version? Optional(string text) => text == "-" ? null : Version.Parse(text);

    /// <summary>Stands for the daemon: prints its calls, and decides as the test says.</summary>
    private sealed class Host(string stateFile, IPAddress address)
        : IVersionObserver,
            IVersionWaiter,
            IPeerStreamHandler,
            IPeerStore,
            IVersionPortStore
    {
        private readonly ConcurrentQueue<TaskCompletionSource<RouteDecision>> _waiting = new();
        private readonly Lock _turn = new();

        private string PortsFile => stateFile + ".ports";

        public DrainCommands? Drain { get; set; }

        public void Say(string line)
        {
            lock (_turn)
            {
                Console.Out.WriteLine(line);
                Console.Out.Flush();
            }
        }

        public void Decide(StreamStatus status)
        {
            while (_waiting.TryDequeue(out TaskCompletionSource<RouteDecision>? waiting))
                waiting.TrySetResult(new RouteDecision(status));
        }

        public void Announced(IPAddress peer, string application, Version maximal) =>
            Say($"announced {peer} {application} {maximal}");

        public void MarksDiffer(IPAddress peer, string application, ulong digest) => Say($"marks {peer} {application} {digest}");

        public void Runs(IPAddress peer, IReadOnlyDictionary<ReleaseKey, string> releases) { }

        public void ReachedHostProgram(IPAddress peer, ReleaseKey guest) { }

        public async ValueTask<RouteDecision> WaitAsync(string application, Version version, CancellationToken cancellation)
        {
            TaskCompletionSource<RouteDecision> waiting = new(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiting.Enqueue(waiting);
            Say($"waiting {application} {version}");
            return await waiting.Task.WaitAsync(cancellation);
        }

        public PeerAnswer Check(PeerRequest request) =>
            request.Purpose is "greet" or "stay" ? StreamStatus.Accepted : StreamStatus.NoSuchVersion;

        public async Task HandleAsync(PeerStream stream, PeerRequest request, CancellationToken cancellation)
        {
            if (stream.IsUncertified)
                Say($"uncertified {request.Peer}");
            await stream.WriteAsync(
                System.Text.Encoding.UTF8.GetBytes($"{request.Purpose} {request.Application} {request.Version}\n"),
                cancellation
            );
            await stream.EndSendingAsync();
            // The router cancels this stream together with its offload sessions.
            if (request.Purpose == "stay")
            {
                cancellation.Register(() => Say($"cancelled listening={IsListening()}"));
                Say("staying");
            }
        }

        private bool IsListening() =>
            IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Contains(new(address, WellKnown.OverlayPort));

        IReadOnlyList<VersionPort> IVersionPortStore.Load() =>
            File.Exists(PortsFile) ? [.. File.ReadLines(PortsFile).Select(ParsePort)] : [];

        public void Save(IReadOnlyList<VersionPort> ports) =>
            File.WriteAllLines(
                PortsFile,
                ports.Select(p =>
                    $"{p.Application} {p.Version} {new ManagedPort(p.Protocol, p.Port)} {p.At.ToString(CultureInfo.InvariantCulture)} {p.Freed:O}"
                )
            );

        public IReadOnlyCollection<KnownNode> Load() =>
            File.Exists(stateFile) ? [.. File.ReadLines(stateFile).Select(ParseNode)] : [];

        public void Save(IReadOnlyCollection<KnownNode> nodes) =>
            File.WriteAllLines(stateFile, nodes.Select(n => string.Join(' ', [n.Address, .. n.Ip6])));

        private static KnownNode ParseNode(string line)
        {
            IPAddress[] addresses = [.. line.Split(' ').Select(IPAddress.Parse)];
            return new KnownNode(addresses[0]) { Ip6 = addresses[1..] };
        }

        private static VersionPort ParsePort(string line)
        {
            string[] words = line.Split(' ');
            ManagedPort port = ManagedPort.Parse(words[2]);
            return new VersionPort(
                words[0],
                Version.Parse(words[1]),
                port.Protocol,
                port.Port,
                int.Parse(words[3], CultureInfo.InvariantCulture),
                words[4].Length == 0 ? null : DateTimeOffset.Parse(words[4], CultureInfo.InvariantCulture)
            );
        }
    }
}
