using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection.Extensions;
using VersionManager.Contracts;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Signing;
using VersionManager.DataPath;
using VersionManager.ProxyService.Control;
using VersionManager.ProxyService.Cutovers;
using VersionManager.ProxyService.Cutovers.Following;
using VersionManager.ProxyService.Cutovers.Local;
using VersionManager.ProxyService.Cutovers.Peers;
using VersionManager.ProxyService.Events;
using VersionManager.ProxyService.Folders;
using VersionManager.ProxyService.FollowRecords;
using VersionManager.ProxyService.Gates;
using VersionManager.ProxyService.Gateways;
using VersionManager.ProxyService.Handovers;
using VersionManager.ProxyService.Health;
using VersionManager.ProxyService.Hosting;
using VersionManager.ProxyService.Listeners;
using VersionManager.ProxyService.Metrics;
using VersionManager.ProxyService.Migrations;
using VersionManager.ProxyService.Ports;
using VersionManager.ProxyService.Reconciling;
using VersionManager.ProxyService.Releases;
using VersionManager.ProxyService.Repairs;
using VersionManager.ProxyService.Reporting;
using VersionManager.ProxyService.Rollouts;
using VersionManager.ProxyService.Routes;
using VersionManager.ProxyService.ShadowRecords;
using VersionManager.ProxyService.Shadows;
using VersionManager.ProxyService.Signing;
using VersionManager.ProxyService.State;
using VersionManager.ProxyService.Stopping;
using VersionManager.ProxyService.Tracing;
using VersionManager.ProxyService.Traffic;
using VersionManager.ProxyService.Upgrades;
using VersionManager.ProxyService.Verifications;
using VersionManager.ProxyService.Versions;
using VersionManager.ProxyService.Versions.Marks;

namespace VersionManager.ProxyService.Daemon;

/// <summary>Registers the classes of each feature. <see cref="DaemonServices"/> decides in which order they start.</summary>
internal static class FeatureServices
{
    private const DynamicallyAccessedMemberTypes Constructors = DynamicallyAccessedMemberTypes.PublicConstructors;

    public static void AddFeatures(this IServiceCollection services, DaemonParts parts)
    {
        AddReleases(services, parts);
        AddVersions(services, parts);
        AddGateways(services, parts);
        AddFolders(services, parts);
        AddTraffic(services, parts);
        AddOperations(services, parts);
        AddHandovers(services, parts);
        AddRollouts(services);
        AddReports(services, parts);
        AddControl(services, parts);
    }

    private static void AddReleases(IServiceCollection services, DaemonParts parts)
    {
        string scratch = SyncFiles.Folder(parts.RunFolder);
        var verifier = new SignatureVerifier(RecordSignature.Namespace, scratch, parts.Tools);
        // The shell is the daemon's own program and one word.
        var rsync = new ConfinedRsyncOptions(
            parts.Tools,
            [.. parts.SyncShell.SkipLast(1)],
            scratch,
            parts.Data.HiddenWith(parts.RunFolder)
        );
        services
            .AddSingleton(_ => new TrustedPublishers(parts.AllowedSigners, parts.Signatures, scratch, parts.Tools, parts.Clock))
            .AddSingleton(_ => new TrustedOperators(parts.AllowedOperators, verifier, parts.Clock))
            .AddSingleton<IgnoredRecords>()
            .AddSingleton<ReleaseStore>()
            .AddSingleton<ReleaseAdmission>()
            .AddSingleton<PeerReleases>()
            .AddSingleton<ReleaseSources>()
            .AddSingleton<SourceRotation>()
            .AddSingleton<SyncNotice>()
            .AddSingleton<SyncSlots>()
            .AddSingleton<ReleaseSync>()
            .AddSingleton<SourceConnector>()
            .AddSingleton<IReleaseFetcher>(provider => new RsyncFetcher(
                rsync,
                parts.SyncShell,
                provider.GetRequiredService<SourceConnector>(),
                parts.Clock
            ))
            .AddWith<SyncServer>(parts.RunFolder);
    }

    private static void AddVersions(IServiceCollection services, DaemonParts parts) =>
        services
            .AddSingleton<VersionTable>()
            .AddSingleton<FleetWrites>()
            .AddSingleton<MarkExchange>()
            .AddSingleton<FleetReads>()
            .AddSingleton<MarkServer>()
            .AddSingleton<TombstoneAdmission>()
            .AddAlias<IReleaseVerdicts, VersionTable>()
            .AddWith<MarkTable>(parts.Upgrades.HeedMarks, parts.Upgrades.MarkedDrain)
            .AddWith<MarkRound>(parts.Upgrades.MarkTimeout)
            .AddWith<PortRegistry>(parts.Network.Address);

    private static void AddGateways(IServiceCollection services, DaemonParts parts)
    {
        services
            .AddSingleton<GatewayStore>()
            .AddSingleton<GatewayConfigurator>()
            .AddSingleton<GatewayPolls>()
            .AddSingleton<GatewayFence>()
            .AddSingleton<NodeGateways>()
            .AddSingleton<Compensations>()
            .AddAlias<IGateways, NodeGateways>()
            .AddSingleton(_ => new GatewayFolders(parts.Data, parts.RunFolder, parts.Identity.Id))
            .AddWith<GatewayCertificates>(parts.Gateways?.User ?? WellKnown.GatewayUser)
            .AddSingleton(provider =>
                ActivatorUtilities.CreateInstance<PublishedRoutes>(provider, provider.GetRequiredService<GatewayStore>().First)
            )
            .AddSingleton<GatewayProcesses>();
        if (parts.Gateways is { } options)
            services.AddSingleton(options).AddWith<GatewayStarter>(parts.Network.Address.ToString());
    }

    private static void AddFolders(IServiceCollection services, DaemonParts parts) =>
        services
            .AddWith<HostPaths>(parts.RunFolder)
            .AddWith<SocketLinks>(parts.RunFolder)
            .AddWith<DataLinks>(parts.RunFolder)
            .AddWith<InstallProbation>(parts.RunFolder)
            .AddSingleton<DataPathMover>()
            .AddSingleton<DataPaths>()
            .AddSingleton<FolderGrants>()
            .AddSingleton<FolderReport>();

    private static void AddTraffic(IServiceCollection services, DaemonParts parts) =>
        services
            .AddSingleton(new OwnAddress(parts.Network.KnownAs.ToString()))
            .AddSingleton<PeerStore>()
            .AddSingleton<NetworkHealth>()
            .AddSingleton<IPeerVersions, PeerVersions>()
            .AddSingleton<PredecessorRoutes>()
            .AddSingleton<InputScreening>()
            .AddSingleton<ReadFirewall>(provider =>
                token => provider.GetRequiredService<FirewallWarnings>().TryRefreshAsync(token)
            )
            .AddSingleton<RouteTableBuilder>()
            .AddSingleton<RouteGenerations>()
            .AddWith<ListenerSurvey>(parts.Network.Address, parts.RunFolder)
            .AddSingleton(parts.Kernel.HostListeners)
            .AddSingleton<ClientPathChoice>()
            .AddWith<FirewallWarnings>(parts.Network)
            .AddSingleton<HostListeners>()
            .AddSingleton<HostClients>()
            .AddSingleton<IRouterUsage>(provider => new NodeUsage(
                provider.GetRequiredService<IDataPath>(),
                provider.GetRequiredService<HostClients>()
            ))
            .AddAlias<IRoutePublisher, RouteGenerations>()
            .AddSingleton<ClientCloser>()
            .AddSingleton<TrafficHooks>()
            .AddSingleton<WorkerSwitch>()
            .AddSingleton<TrafficReconciler>()
            .AddSingleton<StatusBoard>()
            .AddSingleton<VerificationReader>()
            .AddSingleton<CutoverEvidence>()
            .AddSingleton<CopyComparison>()
            .AddSingleton<FollowerRebuild>()
            .AddSingleton<FollowTable>()
            .AddSingleton<Followers>()
            .AddSingleton<FollowHook>()
            .AddSingleton<FollowLoop>()
            .AddSingleton<CutoverHooks>()
            .AddSingleton<HookServers>()
            .AddSingleton<CopyPriority>()
            .AddSingleton<CutoverChecks>()
            .AddSingleton<PassedPlans>()
            .AddSingleton<ClientSurvey>()
            .AddSingleton<CoordinatorChecks>()
            .AddSingleton<SharedDecisions>()
            .AddSingleton<CutoverCleanup>()
            .AddSingleton<CutoverAdmission>()
            .AddSingleton<RecordExchange>()
            .AddSingleton<MemberSurvey>()
            .AddSingleton<HostMembers>()
            .AddSingleton<RequireNoHostMember>(provider =>
                (release, cancellation) => provider.GetRequiredService<HostMembers>().RequireNoneAsync(release, cancellation)
            )
            .AddSingleton<TrafficServer>()
            .AddSingleton<CutoverPlanner>()
            .AddSingleton<CutoverRunner>()
            .AddSingleton<AutomaticCutover>()
            .AddSingleton<TrafficWatch>()
            .AddSingleton<CutoverObstacles>()
            .AddSingleton<CreateMember>(provider =>
                (application, cutover) => ActivatorUtilities.CreateInstance<LocalMember>(provider, application, cutover)
            );

    private static void AddOperations(IServiceCollection services, DaemonParts parts) =>
        services
            .AddSingleton<HookRunner>()
            .AddSingleton<UpgradeTable>()
            .AddSingleton<ListenWait>()
            .AddSingleton<HealthWait>()
            .AddSingleton<PeerWait>()
            .AddSingleton<DefaultWait>()
            .AddSingleton<CopyStep>()
            .AddSingleton<SyncStep>()
            .AddSingleton<SpreadCheck>()
            .AddSingleton<FirewallCheck>()
            .AddSingleton<FindDroppedClients>(provider =>
                (release, token) => provider.GetRequiredService<FirewallWarnings>().FindDroppedClientsAsync(release, token)
            )
            .AddSingleton<GuestSteps>()
            .AddSingleton<RegisterStep>()
            .AddSingleton<MigrateStep>()
            .AddSingleton<FetchTurns>()
            .AddSingleton<UpgradeSources>()
            .AddSingleton<UpgradeSteps>()
            .AddSingleton<UpgradeRunner>()
            .AddSingleton<HoldPolicy>()
            .AddSingleton<MigrationTable>()
            .AddSingleton<MigrationSources>()
            .AddFactory<ReleaseKey, MigrationOperation>()
            .AddSingleton<MigrationRunner>()
            .AddSingleton<OneOffGuests>()
            .AddSingleton<SchemaMigrationTable>()
            .AddSingleton<SchemaMigrationRunner>()
            .AddSingleton<ShadowTable>()
            .AddSingleton<ShadowDisk>()
            .AddSingleton<ShadowGuests>()
            .AddSingleton<ShadowHooks>()
            .AddSingleton<Func<ShadowRecord, ReleaseManifest, Action<RefusalException>, ShadowPreparation>>(provider =>
                (shadow, manifest, failed) =>
                    ActivatorUtilities.CreateInstance<ShadowPreparation>(provider, shadow, manifest, failed)
            )
            .AddSingleton<Func<string, Func<Task>, ShadowRemoval>>(provider =>
                (application, ended) => ActivatorUtilities.CreateInstance<ShadowRemoval>(provider, application, ended)
            )
            .AddSingleton<ShadowRunner>()
            .AddSingleton<ShadowAdmission>()
            .AddSingleton<JournalReader>()
            .AddSingleton<RepairHook>()
            .AddSingleton<RepairRunner>()
            .AddSingleton<FinalMigration>()
            .AddSingleton<VersionDrain>()
            .AddSingleton<VersionRemoval>()
            .AddSingleton<StopRunner>()
            .AddSingleton<VersionRollback>()
            .AddSingleton<VersionPruner>()
            .AddSingleton<IReplacedVersion, ReplacedVersion>()
            .AddSingleton<ReleaseUploads>()
            .AddFactory<ReleaseKey, StopOperation>();

    private static void AddHandovers(IServiceCollection services, DaemonParts parts) =>
        services
            .AddSingleton(_ => parts.Handovers ?? new HandoverTable(parts.Data, parts.Clock))
            .AddSingleton<IImports>(provider => provider.GetRequiredService<HandoverTable>())
            .AddAlias<IImportedServers, HandoverTable>()
            .AddSingleton<SocketHold>()
            .AddTransient<ExportSocketHold>()
            .AddSingleton<LoopbackLease>()
            .AddWith<HostShell>(parts.RunFolder)
            .AddWith<HostScript>(parts.Network.Address)
            .AddSingleton<SystemdUnits>()
            .AddWith<StoppedServices>(parts.RunFolder)
            .AddWith<StandInUnits>(parts.RunFolder)
            .AddSingleton<RestoreMarks>()
            .AddSingleton<HostConfiguration>()
            .AddSingleton<ServiceCommands>()
            .AddSingleton<ServiceWatch>()
            .AddWith<HostService>(parts.Network.Address)
            .AddWith<ExportedUnit>(parts.Network.Address)
            .AddSingleton<ExportedState>()
            .AddSingleton<ReplicaFolders>()
            .AddSingleton<ReplicaCleanup>()
            .AddSingleton<DataDisk>()
            .AddSingleton<HandoverGuest>()
            .AddSingleton<RestartDrain>()
            .AddSingleton<Poolers.PoolerPause>()
            .AddSingleton<RestartWatch>()
            .AddSingleton<HandoverGateway>()
            .AddSingleton<FirewallBypass>()
            .AddWith<AddressFilters>(parts.Network.Address)
            .AddSingleton<UnitComparison>()
            .AddSingleton<LogRelay>()
            .AddSingleton<HandoverPlanner>()
            .AddSingleton<HandoverRunner>()
            .AddSingleton<Func<HandoverKind, IHandoverSteps>>(provider =>
                kind =>
                    kind switch
                    {
                        HandoverKind.Import => ActivatorUtilities.CreateInstance<ImportSteps>(provider),
                        HandoverKind.Export => ActivatorUtilities.CreateInstance<ExportSteps>(provider),
                        _ => ActivatorUtilities.CreateInstance<RestartSteps>(provider),
                    }
            );

    private static void AddRollouts(IServiceCollection services) =>
        services
            .AddSingleton<RolloutTable>()
            .AddSingleton<RolloutTombstones>()
            .AddSingleton<SettingGuard>()
            .AddSingleton<DeploymentKeeper>()
            .AddSingleton<RolloutAdmission>()
            .AddSingleton<RolloutIntake>()
            .AddSingleton<RolloutPeers>()
            .AddSingleton<IRevisionCheck, RevisionCheck>()
            .AddSingleton<RolloutExchange>()
            .AddSingleton<RolloutGossip>()
            .AddSingleton<RolloutPlacement>()
            .AddSingleton<RolloutProgress>()
            .AddSingleton<AppliedRoutes>()
            .AddSingleton<RolloutReport>()
            .AddSingleton<RolloutSampler>()
            .AddSingleton<PageWatches>()
            .AddSingleton<RolloutResponder>(provider => provider.GetRequiredService<RolloutExchange>().RespondAsync)
            .TryAddSingleton<IRolloutCoordinator, LocalCoordinator>();

    private static void AddReports(IServiceCollection services, DaemonParts parts) =>
        services
            .AddSingleton(parts.Health)
            .AddSingleton<HealthTable>()
            .AddSingleton<CrashCounts>()
            .AddSingleton<RequestCollector>()
            .AddSingleton<HealthProber>()
            .AddSingleton<StorageCheck>()
            .AddSingleton<FileRescue>()
            .AddSingleton<ClientCheck>()
            .AddSingleton<ProbeSchedule>()
            .AddSingleton<HealthReport>()
            .AddSingleton<VersionReport>()
            .AddSingleton<TrafficReport>()
            .AddSingleton<UpgradeReport>()
            .AddSingleton<UnsignedVersions>()
            .AddSingleton<UsageReport>()
            .AddSingleton<VersionDivergences>()
            .AddSingleton<ClientTable>()
            .AddSingleton<OpenFlows>()
            .AddSingleton<DrainResults>()
            .AddSingleton<VersionPresence>()
            .AddAlias<IVersionPresence, VersionPresence>()
            .AddSingleton<EventJournal>()
            .AddSingleton<EventRecorder>()
            .AddSingleton<RequestAudit>()
            .AddSingleton(new DaemonFacts(DaemonFacts.OwnVersion, parts.Clock.GetUtcNow()))
            .AddSingleton<RefusalCounts>()
            .AddSingleton<MigrationMetrics>()
            .AddSingleton<TrafficMetrics>()
            .AddSingleton<RolloutMetrics>()
            .AddSingleton<VotingMetrics>()
            .AddSingleton<MetricsPage>()
            .AddSingleton<NodeMetrics>();

    private static void AddControl(IServiceCollection services, DaemonParts parts) =>
        services
            .AddSingleton(provider => new ControlSettings(
                Path.Combine(parts.RunFolder, "vmproxy.sock"),
                parts.GuestApi,
                parts.MapGuestApi is { } map
                    ? routes =>
                        map(routes, provider.GetRequiredService<PortRegistry>(), provider.GetRequiredService<IRoutePublisher>())
                    : null
            ))
            .AddSingleton<TraceTable>()
            .AddSingleton<ProbeSender>()
            .AddSingleton<Endpoints, CommandEndpoints>()
            .AddSingleton<Endpoints, CommitEndpoints>()
            .AddSingleton<Endpoints, ComparisonEndpoints>()
            .AddSingleton<Endpoints, CoordinatorEndpoints>()
            .AddSingleton<Endpoints, EventEndpoints>()
            .AddSingleton<Endpoints, FleetEndpoints>()
            .AddSingleton<Endpoints, FolderEndpoints>()
            .AddSingleton<Endpoints, GatewayEndpoints>()
            .AddSingleton<Endpoints, GatewaySettingEndpoints>()
            .AddSingleton<Endpoints, GuestEndpoints>()
            .AddSingleton<Endpoints, HandoverEndpoints>()
            .AddSingleton<Endpoints, HealthEndpoints>()
            .AddSingleton<Endpoints, InsideEndpoints>()
            .AddSingleton<Endpoints, MigrationEndpoints>()
            .AddSingleton<Endpoints, NodeEndpoints>()
            .AddSingleton<Endpoints, PortEndpoints>()
            .AddSingleton<Endpoints, ReleaseEndpoints>()
            .AddSingleton<Endpoints, RolloutEndpoints>()
            .AddSingleton<Endpoints, SettingEndpoints>()
            .AddSingleton<Endpoints, DeploymentEndpoints>()
            .AddSingleton<Endpoints, ShadowEndpoints>()
            .AddSingleton<Endpoints, SigningEndpoints>()
            .AddSingleton<Endpoints, TraceEndpoints>()
            .AddSingleton<Endpoints, TrafficEndpoints>()
            .AddSingleton<Endpoints, UpgradeEndpoints>()
            .AddSingleton<Endpoints, UsageEndpoints>()
            .AddSingleton<Endpoints, VersionEndpoints>()
            .AddSingleton<Endpoints, WriteEndpoints>()
            .AddSingleton<ControlServer>();

    /// <summary>Adds a class whose constructor takes these values besides services.</summary>
    private static IServiceCollection AddWith<[DynamicallyAccessedMembers(Constructors)] T>(
        this IServiceCollection services,
        params object[] values
    )
        where T : class => services.AddSingleton(provider => ActivatorUtilities.CreateInstance<T>(provider, values));

    /// <summary>Adds a function that creates a class from one value besides services.</summary>
    private static IServiceCollection AddFactory<TValue, [DynamicallyAccessedMembers(Constructors)] T>(
        this IServiceCollection services
    )
        where TValue : notnull =>
        services.AddSingleton<Func<TValue, T>>(provider => value => ActivatorUtilities.CreateInstance<T>(provider, value));

    private static IServiceCollection AddAlias<TAlias, TService>(this IServiceCollection services)
        where TAlias : class
        where TService : TAlias => services.AddSingleton<TAlias>(provider => provider.GetRequiredService<TService>());
}
