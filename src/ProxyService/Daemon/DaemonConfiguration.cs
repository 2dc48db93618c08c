using System.Net;
using System.Text.Json.Serialization;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.DataPath.Routing;
using VersionManager.ProxyService.Health;
using VersionManager.ProxyService.Migrations;
using VersionManager.ProxyService.Operations;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Upgrades;

namespace VersionManager.ProxyService.Daemon;

/// <summary><c>/etc/vmproxy/vmproxy.json</c>: a node's configuration. Every field may be absent or null.</summary>
/// <remarks>The properties have setters because the generated JSON reader loses the defaults of init-only properties.</remarks>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record DaemonConfiguration
{
    /// <summary>Which of the host's addresses is the node's; by default, that of the default route.</summary>
    public string? Address { get; set; }

    /// <summary>The same, as a network.</summary>
    [JsonIgnore]
    public IPNetwork? Among => NodeAddress.TryParse(Address, out IPNetwork among) ? among : null;

    /// <summary>For a node behind 1:1 NAT (docs/reference/networking.md); off by default.</summary>
    public string? AdvertisedAddress { get; set; }

    /// <summary>The same, parsed.</summary>
    [JsonIgnore]
    public IPAddress? Advertised => Contracts.AdvertisedAddress.Parse(AdvertisedAddress);

    /// <summary>How long a connection waits for an upgrading version; 0 refuses it at once.</summary>
    public double HoldSeconds { get; set; } = 60;

    /// <summary>Attempts until the upgrade to a version that has never run fails.</summary>
    public int UpgradeAttempts { get; set; } = 8;

    /// <summary>How many nodes may fetch a release from this one at a time. Others are sent to nodes that have it.</summary>
    public int SyncSlots { get; set; } = 4;

    /// <summary>Attempts until a migration fails.</summary>
    public int MigrationAttempts { get; set; } = 5;

    /// <summary>The timeout of one migration attempt, unless the release sets one.</summary>
    public double MigrationTimeoutSeconds { get; set; } = 21_600;

    /// <summary>The pause between two runs of a health hook (docs/reference/health.md).</summary>
    public double HealthIntervalSeconds { get; set; } = 10;

    /// <summary>The same during a rollout.</summary>
    public double RolloutHealthIntervalSeconds { get; set; } = 1;

    /// <summary>The timeout of one run of a health hook, once the version has started.</summary>
    public double HealthTimeoutSeconds { get; set; } = 10;

    /// <summary>The consecutive failures of its health hook that make a version unhealthy.</summary>
    public int HealthFailures { get; set; } = 3;

    /// <summary>Where <c>/metrics</c> is served; off by default.</summary>
    public string? MetricsListen { get; set; }

    /// <summary>The time for an application to exit, unless the release sets <c>stopTimeoutSeconds</c>.</summary>
    public double StopGraceSeconds { get; set; } = 10;

    /// <summary>Whether a version that is retired or withdrawn on another node stops here too. If not, pass every node to
    /// <c>Stop-AppVersion</c> and <c>Undo-AppUpgrade</c>, and repeat the command for nodes that were off.</summary>
    public bool HeedMarks { get; set; } = true;

    /// <summary>How many keys in <c>allowed_signers</c> must have signed a release.</summary>
    public int Signatures { get; set; } = 1;

    /// <summary>Whether tombstones, cutovers and rollout records need an operator's signature.</summary>
    public bool RequireSignedRecords { get; set; }

    /// <summary>The policy for guests' traffic to hosts without a daemon, and to host programs on nodes.</summary>
    public UnmanagedPolicy Unmanaged { get; set; } = UnmanagedPolicy.Allow;

    /// <summary>Whether the kernel, instead of the daemon, forwards traffic between nodes that know each other's
    /// versions.</summary>
    public bool Offload { get; set; } = true;

    /// <summary>Whether only one offloaded packet every two seconds passes the node's rules and the host's firewall, and the rest
    /// are treated like it. Turning it off closes the connections that use it.</summary>
    public bool FlowCache { get; set; } = true;

    /// <summary>Whether guests get the host's IPv6 address, from their next start.</summary>
    public bool Ipv6 { get; set; }

    /// <summary>More host folders that appear empty in guests, from their next start.</summary>
    public IReadOnlyList<string> Hidden { get; set; } = [];

    /// <summary>The ports that releases may list in <c>hostPorts</c>: all by default, and none with <c>[]</c>.</summary>
    public IReadOnlyList<string>? HostPorts { get; set; }

    /// <summary>The etcd that stores rollout locks, rollout records and cutover decisions
    /// (docs/reference/coordinator.md).</summary>
    public CoordinatorSettings? Coordinator { get; set; }

    /// <summary>Whether <c>Invoke-DatabaseUpgrade</c> has installed the daemon, and will remove it. Such a daemon opens no
    /// port unless it is <c>clustered</c>.</summary>
    public bool Temporary { get; set; }

    /// <summary>Whether a <c>temporary</c> daemon accepts other nodes. It is set once they have a fleet key.</summary>
    public bool Clustered { get; set; }

    /// <summary>For crash tests: the daemon exits at this point between durable writes, counted from its start; 0 for
    /// never.</summary>
    public int FailPoint { get; set; }

    /// <summary>The configuration at <paramref name="path"/>; the defaults where there is none.</summary>
    /// <exception cref="InvalidDataException">The file is malformed; the message says where.</exception>
    public static DaemonConfiguration Load(string path)
    {
        try
        {
            return File.Exists(path) ? new ConfigurationReader(path, InputFile.Read(path)).Read() : new DaemonConfiguration();
        }
        catch (FileLimitException error)
        {
            throw new InvalidDataException(error.Message, error);
        }
    }

    /// <summary>The options of migrations.</summary>
    public MigrationOptions ToMigrationOptions()
    {
        var options = new MigrationOptions { Deadline = TimeSpan.FromSeconds(MigrationTimeoutSeconds) };
        return options with { Retry = options.Retry with { MaximalAttempts = MigrationAttempts } };
    }

    /// <summary>The options of health checks.</summary>
    public HealthOptions ToHealthOptions() =>
        new()
        {
            Interval = TimeSpan.FromSeconds(HealthIntervalSeconds),
            RolloutInterval = TimeSpan.FromSeconds(RolloutHealthIntervalSeconds),
            Timeout = TimeSpan.FromSeconds(HealthTimeoutSeconds),
            Failures = HealthFailures,
        };

    /// <summary>The options of syncs.</summary>
    public SyncOptions ToSyncOptions() => new() { Slots = SyncSlots };

    /// <summary>The options of upgrades.</summary>
    public UpgradeOptions ToUpgradeOptions() =>
        new()
        {
            Hold = TimeSpan.FromSeconds(HoldSeconds),
            Retry = new RetryPolicy(UpgradeAttempts),
            StopGrace = TimeSpan.FromSeconds(StopGraceSeconds),
            HeedMarks = HeedMarks,
        };
}

/// <summary>The JSON serialization of the configuration.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UseStringEnumConverter = true,
    WriteIndented = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(DaemonConfiguration))]
internal sealed partial class DaemonConfigurationJson : JsonSerializerContext;
