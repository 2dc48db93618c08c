using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.DataPath.Peers;
using VersionManager.Kernel.Networking;
using VersionManager.Kernel.Tools;
using VersionManager.ProxyService;
using VersionManager.ProxyService.Cutovers;
using VersionManager.ProxyService.Daemon;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Rollouts;
using VersionManager.ProxyService.Routes;
using VersionManager.ProxyService.State;
using VersionManager.ProxyService.Stopping;
using VersionManager.ProxyService.Tests.Fakes;
using VersionManager.ProxyService.Upgrades;
using VersionManager.ProxyService.Versions;

namespace VersionManager.Simulation.Nodes;

/// <summary>One life of a node's daemon: the real one on the node's files, without control API, gateways and data
/// path.</summary>
internal sealed class RunningDaemon
{
    private readonly ServiceProvider _services;

    /// <param name="node">The node.</param>
    /// <param name="folder">The node's files.</param>
    /// <param name="world">What the nodes share.</param>
    public RunningDaemon(SimulatedNode node, string folder, World world)
    {
        _services = new ServiceCollection()
            .AddLogging()
            .AddDaemon(
                new DaemonParts
                {
                    Data = new DataFolder(folder).Create(),
                    RunFolder = folder,
                    AllowedSigners = System.IO.Path.Combine(folder, "allowed_signers"),
                    Identity = new NodeIdentity(Format: 1, node.Address.ToString()),
                    Network = new NodeNetwork(node.Address, 8, null, "eth0", 1500),
                    Isolations = [Isolation.Namespace],
                    Guests = node.Guests,
                    Tools = new ToolRunner(),
                    SyncShell = [],
                    SyncConnect = (to, purpose, release, cancellation) =>
                        world.Network.ConnectAsync(node, to, purpose, release.Application, release.Version, cancellation),
                    PeerConnect = (to, purpose, application, cancellation) =>
                        world.Network.ConnectAsync(node, to, purpose, application, version: null, cancellation),
                    RecoverGuests = _ => Task.CompletedTask,
                    DataPath = (observer, _, _, store) =>
                        new SimulatedDataPath(node, world.Network, observer, store, world.Random),
                    Coordinator = world.Etcd?.Connect(node),
                    Clock = node.Clock,
                    Random = world.Random,
                    Logs = world.LogOf(node.Address.ToString()),
                }
            )
            .AddSingleton<IReleaseFetcher>(provider => new SimulatedFetcher(
                node,
                world.Network,
                provider.GetRequiredService<SourceConnector>(),
                world.ReleaseBytes
            ))
            .BuildServiceProvider();
        Versions = Get<VersionTable>();
        Releases = Get<ReleaseStore>();
        Upgrades = Get<UpgradeTable>();
        Streams = Get<PeerPurposes>();
        Path = (SimulatedDataPath)Get<IDataPath>();
    }

    public VersionTable Versions { get; }

    public ReleaseStore Releases { get; }

    public UpgradeTable Upgrades { get; }

    /// <summary>Answers other daemons.</summary>
    public IPeerStreamHandler Streams { get; }

    public SimulatedDataPath Path { get; }

    /// <summary>Starts the services in the daemon's order.</summary>
    public async Task StartAsync()
    {
        await new Recovery(
            _ => Task.CompletedTask,
            Get<ProxyService.Hosting.IGuestHost>(),
            Versions,
            Get<ProxyService.Handovers.HandoverRunner>(),
            Get<ProxyService.Handovers.AddressFilters>(),
            Get<LostState>(),
            Get<StateConversion>()
        ).StartAsync(default);
        await StartAsync<Carrying>();
        await StartAsync<EventDispatcher>();
        await StartAsync<TrafficService>();
        await StartAsync<Resumption>();
        await StartAsync<RolloutService>();
        await StartAsync<GuestReconciler>();
    }

    /// <summary>Does what <c>Publish-AppVersion</c> has a node do.</summary>
    /// <exception cref="RefusalException">The daemon refuses.</exception>
    public async Task PublishAsync(TestRelease release)
    {
        await UploadAsync(release);
        _ = Get<UpgradeRunner>().Request(release.Key, source: null, isolation: null);
    }

    /// <summary>Publishes a release without starting it.</summary>
    public async Task UploadAsync(TestRelease release)
    {
        ReleaseUploads uploads = Get<ReleaseUploads>();
        ReleaseUpload upload = await uploads.BeginAsync(new SignedManifest(release.Bytes, release.Signature), default);
        await uploads.ReceiveAsync(release.Key, new MemoryStream(release.Upload(upload.Missing)), default);
        await uploads.CommitAsync(release.Key, default);
        Versions.SetPublished(release.Key);
    }

    /// <summary>Does what <c>Stop-AppVersion</c> has a node do.</summary>
    /// <exception cref="RefusalException">The daemon refuses.</exception>
    public Task StopAsync(ReleaseKey key) =>
        Get<StopRunner>()
            .StopAsync(key, new StopVersionRequest(DrainSeconds: 0, Obsolete: true, RemoveState: false, Force: false));

    /// <summary>Does what <c>Stop-AppUpgrade</c> has a node do.</summary>
    /// <exception cref="RefusalException">The daemon refuses.</exception>
    public Task CancelAsync(ReleaseKey key) => Get<UpgradeRunner>().CancelAsync(key, "an operator cancelled it.");

    /// <summary>Does what <c>Undo-AppUpgrade</c> has a node do.</summary>
    /// <exception cref="RefusalException">The daemon refuses.</exception>
    public Task RollBackAsync(ReleaseKey key) =>
        Get<VersionRollback>().RunAsync(key, new RollBackRequest(key.Version, Reason: null));

    private Task StartAsync<T>()
        where T : IHostedService => ActivatorUtilities.CreateInstance<T>(_services).StartAsync(default);

    /// <summary>A part of the daemon.</summary>
    public T Get<T>()
        where T : notnull => _services.GetRequiredService<T>();
}
