using System.Net;
using VersionManager.Contracts;
using VersionManager.DataPath;
using VersionManager.DataPath.Peers;
using VersionManager.DataPath.Routes;
using VersionManager.DataPath.Routing;
using VersionManager.Guests;
using VersionManager.Guests.Drivers.Namespace;
using VersionManager.Guests.Model;
using VersionManager.Guests.Registry;
using VersionManager.Kernel.Networking;
using VersionManager.Kernel.Processes;
using VersionManager.Kernel.Tools;
using VersionManager.ProxyService.Folders;
using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Handovers;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.State;
using static Tmds.Linux.LibC;

namespace VersionManager.ProxyService.Daemon;

/// <summary>Removes everything of the daemon from a node, except its files.</summary>
internal static class NodeCleaner
{
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    /// <summary>The file that remembers the kernel's settings of before. A restart of the host ends both.</summary>
    public static string SettingsRecordIn(string runFolder) => Path.Combine(runFolder, "sysctl.conf");

    /// <summary>Stops every gateway and guest, then removes rules and links. The daemon must not be running.</summary>
    /// <param name="dataFolder">The folder of releases, state and guests.</param>
    /// <param name="runFolder">The folder of sockets.</param>
    /// <param name="configuration">The node's configuration.</param>
    /// <param name="removesNetwork">False leaves the node's rules, so that no flow misses its version meanwhile.</param>
    /// <param name="logs">Is told of each guest.</param>
    /// <param name="application">The only application whose guests stop; null for all, and for the gateways.</param>
    /// <param name="cancellation">Cancels the operation.</param>
    public static async Task CleanAsync(
        string dataFolder,
        string runFolder,
        DaemonConfiguration configuration,
        bool removesNetwork,
        ILoggerFactory logs,
        string? application,
        CancellationToken cancellation
    )
    {
        var tools = new ToolRunner();
        DataFolder folder = new DataFolder(dataFolder).Create();
        using IDisposable mine = folder.Lock();
        NodeIdentity identity = NodeIdentity.LoadOrCreate(folder, GuestManager.FindNodeId(runFolder));
        NodeNetwork network = await FindNetworkAsync(tools, configuration.Among, cancellation);
        await using var guests = new GuestManager(
            new GuestOptions
            {
                NodeId = identity.Id,
                DataFolder = dataFolder,
                RunFolder = runFolder,
                Settings = new SettingStore(folder, TimeProvider.System),
            },
            network,
            tools,
            TimeProvider.System,
            logs.CreateLogger<GuestManager>(),
            folder.Health
        );
        await guests.RecoverAsync(cancellation);
        // Gateways first: their requests finish, and no write reaches only the version that stops last.
        if (application is null)
            await EndGatewaysAsync(new GatewayStore(folder, TimeProvider.System), cancellation);
        await GuestShutdown.RunAsync(guests, TimeSpan.FromSeconds(configuration.StopGraceSeconds), application, cancellation);
        if (application is not null)
            return;
        new SocketLinks(new GrantStore(folder, TimeProvider.System), runFolder).Publish(_ => null, (_, _) => { });
        if (!removesNetwork)
            return;
        await ReleaseImportsAsync(folder, runFolder, tools, cancellation);
        await using var router = new Router(
            new RouterOptions
            {
                NodeAddress = network.Address,
                Uplink = network.Uplink,
                Observer = Nobody.Instance,
                Waiter = Nobody.Instance,
                PeerStreams = Nobody.Instance,
                PeerStore = Nobody.Instance,
                SettingsRecord = SettingsRecordIn(runFolder),
            }
        );
        await router.RemoveRulesAsync(cancellation);
        await tools.Nft.CheckAsync(AddressFilters.None, cancellation: cancellation);
        // The daemon's own address goes last: it may be absent.
        await tools.RunAsync("ip", ["addr", "del", WellKnown.DaemonAddress + "/32", "dev", "lo"], cancellation: cancellation);
    }

    // A folder that was renamed to a data path stays there.
    private static async Task ReleaseImportsAsync(
        DataFolder folder,
        string runFolder,
        ToolRunner tools,
        CancellationToken cancellation
    )
    {
        var table = new HandoverTable(folder, TimeProvider.System);
        foreach (ImportedData imported in table.Imported)
        {
            new DataLinks(runFolder).RemoveEarlier(imported);
            DataLinks.SetDefault(imported, isWanted: false);
        }
        foreach ((_, VersionStorage storage) in VersionStorage.FindAll(folder.Guests))
        {
            storage.FinishMoves();
            storage.RemoveMounts();
        }
        foreach (ImportOrigin origin in HostShell.HasSystemd ? table.Origins : [])
            await StandInUnits.RemoveAsync(origin.Plan, words => tools.RunAsync("systemctl", words, cancellation: cancellation));
    }

    private static async Task<NodeNetwork> FindNetworkAsync(ToolRunner tools, IPNetwork? among, CancellationToken cancellation)
    {
        try
        {
            return await NodeNetwork.DiscoverAsync(tools, among, cancellation);
        }
        catch (InvalidOperationException)
        {
            // The node's address may be gone. What is removed is found by other names.
            return new NodeNetwork(IPAddress.Loopback, PrefixLength: 8, Gateway: null, Uplink: "lo", Mtu: 65_536);
        }
    }

    private static async Task EndGatewaysAsync(GatewayStore gateways, CancellationToken cancellation)
    {
        foreach (GatewayRecord record in gateways.All)
        {
            Task ended = record.Process.WaitAsync();
            record.Process.Terminate();
            if (await Task.WhenAny(ended, Task.Delay(Grace, cancellation)) != ended && record.Process.IsAlive())
                ProcessCalls.Kill(record.Process.Id, SIGKILL);
            await ended.WaitAsync(cancellation);
            await ControlGroup.RemoveAsync(record.ControlGroup, TimeProvider.System, cancellation);
            gateways.Remove(record.Process);
        }
    }

    /// <summary>Replaces the parts that a router does not use unless it is started.</summary>
    private sealed class Nobody : IVersionObserver, IVersionWaiter, IPeerStreamHandler, IPeerStore
    {
        public static readonly Nobody Instance = new();

        public void Announced(System.Net.IPAddress peer, string application, Version maximal) { }

        public void MarksDiffer(System.Net.IPAddress peer, string application, ulong digest) { }

        public void Runs(IPAddress peer, IReadOnlyDictionary<ReleaseKey, string> releases) { }

        public void ReachedHostProgram(IPAddress peer, ReleaseKey guest) { }

        public ValueTask<RouteDecision> WaitAsync(string application, Version version, CancellationToken cancellation) =>
            new(RouteDecision.NoSuchVersion);

        public PeerAnswer Check(PeerRequest request) => Contracts.Wire.StreamStatus.NoSuchVersion;

        public Task HandleAsync(PeerStream stream, PeerRequest request, CancellationToken cancellation) => Task.CompletedTask;

        public IReadOnlyCollection<KnownNode> Load() => [];

        public void Save(IReadOnlyCollection<KnownNode> nodes) { }
    }
}
