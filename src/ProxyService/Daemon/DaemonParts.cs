using System.Net;
using VersionManager.Contracts;
using VersionManager.DataPath.Peers;
using VersionManager.DataPath.Routes;
using VersionManager.DataPath.Routing;
using VersionManager.Kernel.Networking;
using VersionManager.Kernel.Tools;
using VersionManager.ProxyService.Coordination;
using VersionManager.ProxyService.Folders;
using VersionManager.ProxyService.Handovers;
using VersionManager.ProxyService.Health;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Migrations;
using VersionManager.ProxyService.Ports;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Routes;
using VersionManager.ProxyService.Settings;
using VersionManager.ProxyService.State;
using VersionManager.ProxyService.Upgrades;

namespace VersionManager.ProxyService.Daemon;

/// <summary>The parts of a node's daemon that differ between daemons, and that tests replace.</summary>
internal sealed record DaemonParts
{
    public required DataFolder Data { get; init; }

    public required string RunFolder { get; init; }

    /// <summary>The file of the publishers that the node trusts; it may be absent.</summary>
    public required string AllowedSigners { get; init; }

    /// <summary>By how many of the publishers a release must be signed.</summary>
    public int Signatures { get; init; } = 1;

    /// <summary>The file of the operators' keys; null if records need no signature.</summary>
    public string? AllowedOperators { get; init; }

    public required NodeIdentity Identity { get; init; }

    /// <summary>How the node and its peers prove themselves to each other.</summary>
    public PeerAuthentication Authentication { get; init; } = new();

    /// <summary>The host's address and uplink.</summary>
    public required NodeNetwork Network { get; init; }

    /// <summary>Which paths work on this kernel.</summary>
    public KernelSupport Kernel { get; init; } = KernelSupport.Full;

    public required IReadOnlyList<Isolation> Isolations { get; init; }

    public required IGuestHost Guests { get; init; }

    /// <summary>The settings that <see cref="Guests"/> uses; null to load them from <see cref="Data"/>.</summary>
    public SettingStore? Settings { get; init; }

    /// <summary>The grants that <see cref="Guests"/> uses; null to load them from <see cref="Data"/>.</summary>
    public GrantStore? Grants { get; init; }

    /// <summary>Likewise, the imports.</summary>
    public HandoverTable? Handovers { get; init; }

    public required ToolRunner Tools { get; init; }

    /// <summary>The command that connects rsync to the daemon's socket given as its argument.</summary>
    public required IReadOnlyList<string> SyncShell { get; init; }

    /// <summary>Connects to peers' daemons to fetch releases.</summary>
    public required SyncConnect SyncConnect { get; init; }

    /// <summary>Connects to a peer's daemon, given its address, a purpose and an application.</summary>
    public required Func<IPAddress, string, string, CancellationToken, Task<PeerStream>> PeerConnect { get; init; }

    /// <summary>Makes the data path, given its observer, its waiter, its server of peers' streams and its store of
    /// peers.</summary>
    public required Func<IVersionObserver, IVersionWaiter, IPeerStreamHandler, IPeerStore, IDataPath> DataPath { get; init; }

    /// <summary>Finds the guests that outlived the last daemon.</summary>
    public required Func<CancellationToken, Task> RecoverGuests { get; init; }

    /// <summary>Returns after rules, links, addresses or routes of the node were next removed, by any program.</summary>
    public Func<CancellationToken, Task> NextNetworkRemoval { get; init; } =
        cancellation => Task.Delay(Timeout.InfiniteTimeSpan, cancellation);

    /// <summary>Maps the guest API; null for none.</summary>
    public Action<IEndpointRouteBuilder, PortRegistry, IRoutePublisher>? MapGuestApi { get; init; }

    /// <summary>The address of the guest API; null for none.</summary>
    public IPEndPoint? GuestApi { get; init; }

    /// <summary>The options of gateways' processes; null where the node runs no gateways.</summary>
    public Gateways.GatewayProcessOptions? Gateways { get; init; }

    /// <summary>The address of the metrics listener; null for none.</summary>
    public IPEndPoint? MetricsListen { get; init; }

    public HealthOptions Health { get; init; } = new();

    /// <summary>The etcd coordinator; null for none.</summary>
    public ICoordinationStore? Coordinator { get; init; }

    public SyncOptions Syncs { get; init; } = new();

    public UpgradeOptions Upgrades { get; init; } = new();

    public MigrationOptions Migrations { get; init; } = new();

    public TimeProvider Clock { get; init; } = TimeProvider.System;

    public Random Random { get; init; } = Random.Shared;

    public required ILoggerFactory Logs { get; init; }
}
