namespace VersionManager.Contracts.Control;

/// <summary>The features that not every released daemon has, as <see cref="NodeInfo.Capabilities"/> names them.</summary>
/// <remarks>They are strings so that a client can read the list of a daemon that is newer than itself.</remarks>
public static class Capability
{
    /// <summary>Supports <c>advertisedAddress</c> in <c>vmproxy.json</c>.</summary>
    public const string AdvertisedAddress = "advertised-address";

    /// <summary>Monitors running versions, and serves <c>/v1/app-health</c> and rollout samples.</summary>
    public const string AppHealth = "app-health";

    /// <summary>Supports <c>@application</c> as <c>user</c> in <c>release.json</c>.</summary>
    public const string ApplicationUser = "application-user";

    /// <summary>Supports <c>gateway.assetHeaders</c> in <c>release.json</c>.</summary>
    public const string AssetHeaders = "asset-headers";

    /// <summary>Accepts all missing files of a release in one request.</summary>
    public const string BatchUpload = "batch-upload";

    /// <summary>Disconnects a version's clients on request, and before its final migration.</summary>
    public const string ClientFence = "client-fence";

    /// <summary>Can use etcd as its coordinator, and serves <c>/v1/coordinator</c>.</summary>
    public const string Coordinator = "coordinator";

    /// <summary>Can make a cutover wait after its pre-copy, and serves <c>/v1/traffic/{application}/copy</c>.</summary>
    public const string CopyOnly = "copy-only";

    /// <summary>Supports the cutover strategy, the activate and deactivate hooks, and <c>/v1/traffic</c>.</summary>
    public const string Cutover = "cutover";

    /// <summary>Reports what hooks have compared, and serves <c>/v1/traffic/{application}/compare</c>.</summary>
    public const string DataComparison = "data-comparison";

    /// <summary>Serves <c>/v1/traffic/{application}/rebuild</c>.</summary>
    public const string FollowerRebuild = "follower-rebuild";

    /// <summary>Serves <c>/v1/deployments</c>, and applies gates and a drain limit to restarts.</summary>
    public const string Deployments = "deployments";

    /// <summary>Keeps an event journal, and serves <c>/v1/events</c>.</summary>
    public const string Events = "events";

    /// <summary>Accepts a single file of a release by <c>PUT</c>.</summary>
    public const string FileUpload = "file-upload";

    /// <summary>Joins a fleet that has a key.</summary>
    public const string FleetKey = "fleet-key";

    /// <summary>Has no peers without a fleet key.</summary>
    public const string FleetKeyRequired = "fleet-key-required";

    /// <summary>Supports <c>hooks.follow</c> in <c>release.json</c>.</summary>
    public const string FollowHook = "follow-hook";

    /// <summary>Supports <c>gateway.assets</c> in <c>release.json</c>.</summary>
    public const string GatewayAssets = "gateway-assets";

    /// <summary>Configures HTTPS and trusted proxies for gateways.</summary>
    public const string GatewaySettings = "gateway-settings";

    /// <summary>Supports <c>gateway.protocol</c> in <c>release.json</c>.</summary>
    public const string GatewayProtocol = "gateway-protocol";

    /// <summary>Streams the bytes of a command in a guest in both directions.</summary>
    public const string GuestAttach = "guest-attach";

    /// <summary>Runs an operator's command in a guest.</summary>
    public const string GuestCommands = "guest-commands";

    /// <summary>Serves the logs of applications.</summary>
    public const string GuestLogs = "guest-logs";

    /// <summary>Grants host folders and sockets, and serves <c>/v1/folders</c>.</summary>
    public const string HostFolders = "host-folders";

    /// <summary>Imports, restarts and exports versions, and serves <c>/v1/handovers</c>.</summary>
    public const string Handovers = "handovers";

    /// <summary>Supports <c>metricsListen</c> in <c>vmproxy.json</c>.</summary>
    public const string MetricsListener = "metrics-listener";

    /// <summary>Supports <c>once</c> as <c>migration.start</c> in <c>release.json</c>.</summary>
    public const string MigrationOnce = "migration-once";

    /// <summary>Sends its own requests to both versions of a rollout, and accepts skipped gates.</summary>
    public const string PageGate = "page-gate";

    /// <summary>Reports which versions a rollback can restart, and prunes stopped ones.</summary>
    public const string Prune = "prune";

    /// <summary>Supports <c>clustered</c> in <c>release.json</c>.</summary>
    public const string ReleaseClustered = "release-clustered";

    /// <summary>Supports <c>hostPorts</c> in <c>release.json</c>.</summary>
    public const string ReleaseHostPorts = "release-host-ports";

    /// <summary>Supports <c>label</c> in <c>release.json</c>.</summary>
    public const string ReleaseLabel = "release-label";

    /// <summary>Supports symbolic links and empty folders in releases.</summary>
    public const string ReleaseLinks = "release-links";

    /// <summary>Supports <c>loopbackClients</c> in <c>release.json</c>.</summary>
    public const string ReleaseLoopbackClients = "release-loopback-clients";

    /// <summary>Supports <c>cpus</c>, <c>stopSignal</c>, numeric users and any variable name in <c>release.json</c>.</summary>
    public const string ReleaseProcess = "release-process";

    /// <summary>Supports <c>readOnlyRoot</c> in <c>release.json</c>.</summary>
    public const string ReleaseReadOnlyRoot = "release-read-only-root";

    /// <summary>Supports <c>root</c> in <c>release.json</c>.</summary>
    public const string ReleaseRoot = "release-root";

    /// <summary>Supports <c>scratch</c> in <c>release.json</c>.</summary>
    public const string ReleaseScratch = "release-scratch";

    /// <summary>Supports the startup and stop timeouts in <c>release.json</c>.</summary>
    public const string ReleaseTimeouts = "release-timeouts";

    /// <summary>Supports <c>usr</c> in <c>release.json</c>.</summary>
    public const string ReleaseUsr = "release-usr";

    /// <summary>Supports <c>worker</c> in <c>release.json</c>.</summary>
    public const string ReleaseWorker = "release-worker";

    /// <summary>Supports <c>workingFolder</c> in <c>release.json</c>.</summary>
    public const string ReleaseWorkingFolder = "release-working-folder";

    /// <summary>Obeys rollout records, and serves <c>/v1/rollouts</c>.</summary>
    public const string Rollouts = "rollouts";

    /// <summary>Samples routes and memory for rollouts, and honours accepted statuses.</summary>
    public const string RouteGates = "route-gates";

    /// <summary>Reports pending settings, and restores those that last worked when a rollout fails.</summary>
    public const string SettingRollback = "setting-rollback";

    /// <summary>Stores settings and secrets of applications.</summary>
    public const string Settings = "settings";

    /// <summary>Runs shadow versions, and serves <c>/v1/shadows</c>.</summary>
    public const string Shadows = "shadows";

    /// <summary>Supports <c>shared</c> in <c>release.json</c>, and creates the folders of a deployment file.</summary>
    public const string SharedState = "shared-state";

    /// <summary>Stores and verifies the signatures of releases.</summary>
    public const string Signatures = "signatures";

    /// <summary>Stores, relays and can require signatures of tombstones, cutovers and rollout records.</summary>
    public const string SignedRecords = "signed-records";

    /// <summary>Supports the single strategy.</summary>
    public const string SingleStrategy = "single-strategy";

    /// <summary>Traces a probe through the relay, and serves <c>/v1/traces</c>.</summary>
    public const string Traces = "traces";

    /// <summary>Keeps an imported unit's address filter, variables and other restrictions.</summary>
    public const string UnitRestrictions = "unit-restrictions";

    /// <summary>Lets gateways serve reads by majority.</summary>
    public const string Voting = "voting";

    /// <summary>Rolls a version back without making it permanently obsolete.</summary>
    public const string Withdraw = "withdraw";

    /// <summary>Serves <c>/v1/deployments/{application}/worker</c>.</summary>
    public const string WorkerHost = "worker-host";

    /// <summary>Journals writes, serves <c>/v1/writes</c>, and supports <c>hooks.repair</c> in <c>release.json</c>.</summary>
    public const string WriteJournal = "write-journal";

    /// <summary>The capabilities of this build.</summary>
    public static IReadOnlyList<string> All { get; } =
    [
        AdvertisedAddress,
        AppHealth,
        ApplicationUser,
        AssetHeaders,
        BatchUpload,
        ClientFence,
        Coordinator,
        CopyOnly,
        Cutover,
        DataComparison,
        FollowerRebuild,
        Deployments,
        Events,
        FileUpload,
        FleetKey,
        FleetKeyRequired,
        FollowHook,
        GatewayAssets,
        GatewaySettings,
        GatewayProtocol,
        GuestAttach,
        GuestCommands,
        GuestLogs,
        HostFolders,
        Handovers,
        MetricsListener,
        MigrationOnce,
        PageGate,
        Prune,
        ReleaseClustered,
        ReleaseHostPorts,
        ReleaseLabel,
        ReleaseLinks,
        ReleaseLoopbackClients,
        ReleaseProcess,
        ReleaseReadOnlyRoot,
        ReleaseRoot,
        ReleaseScratch,
        ReleaseTimeouts,
        ReleaseUsr,
        ReleaseWorker,
        ReleaseWorkingFolder,
        Rollouts,
        RouteGates,
        SettingRollback,
        Settings,
        Shadows,
        SharedState,
        Signatures,
        SignedRecords,
        SingleStrategy,
        Traces,
        UnitRestrictions,
        Voting,
        Withdraw,
        WorkerHost,
        WriteJournal,
    ];
}
