using System.Text.Json.Serialization;
using VersionManager.Contracts.Control;
using VersionManager.Contracts.Releases;
using VersionManager.Contracts.Signing;

namespace VersionManager.Contracts;

/// <summary>The JSON serialization of contracts: camelCase, enumerations by name, without reflection.</summary>
[JsonSourceGenerationOptions(
    // The serializer does not use generated writers if the options have a converter, so they would only take time to compile.
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UseStringEnumConverter = true,
    Converters = [typeof(VersionJsonConverter)],
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Skip
)]
[JsonSerializable(typeof(NodeInfo))]
[JsonSerializable(typeof(IReadOnlyList<RolloutStatus>))]
[JsonSerializable(typeof(RolloutLockRequest))]
[JsonSerializable(typeof(CoordinatorSettings))]
[JsonSerializable(typeof(IReadOnlyList<CoordinatorProbe>))]
[JsonSerializable(typeof(HealthWarnings))]
[JsonSerializable(typeof(IReadOnlyList<Health.AppHealthInfo>))]
[JsonSerializable(typeof(Rollouts.RolloutSample))]
[JsonSerializable(typeof(IReadOnlyList<AppEventInfo>))]
[JsonSerializable(typeof(RecordGatesRequest))]
[JsonSerializable(typeof(JoinFleetRequest))]
[JsonSerializable(typeof(IReadOnlyList<GuestInfo>))]
[JsonSerializable(typeof(NewGuestRequest))]
[JsonSerializable(typeof(HandoverRequest))]
[JsonSerializable(typeof(IReadOnlyList<HandoverInfo>))]
[JsonSerializable(typeof(GuestCommandLine))]
[JsonSerializable(typeof(GuestCommandOutput))]
[JsonSerializable(typeof(IReadOnlyList<PortInfo>))]
[JsonSerializable(typeof(IReadOnlyList<PathInfo>))]
[JsonSerializable(typeof(RegisterPortRequest))]
[JsonSerializable(typeof(FolderGrant))]
[JsonSerializable(typeof(IReadOnlyList<FolderInfo>))]
[JsonSerializable(typeof(IReadOnlyList<SettingInfo>))]
[JsonSerializable(typeof(SetSettingRequest))]
[JsonSerializable(typeof(DeploymentInfo))]
[JsonSerializable(typeof(SetDeploymentRequest))]
[JsonSerializable(typeof(SetWorkerRequest))]
[JsonSerializable(typeof(IReadOnlyList<GatewaySettingsInfo>))]
[JsonSerializable(typeof(SetGatewayRequest))]
[JsonSerializable(typeof(IReadOnlyList<AppVersionInfo>))]
[JsonSerializable(typeof(SyncVersionRequest))]
[JsonSerializable(typeof(StopVersionRequest))]
[JsonSerializable(typeof(VersionGeneration))]
[JsonSerializable(typeof(KeyProbe))]
[JsonSerializable(typeof(RollBackRequest))]
[JsonSerializable(typeof(RollBackResult))]
[JsonSerializable(typeof(IReadOnlyList<AppUsageInfo>))]
[JsonSerializable(typeof(UpgradeList))]
[JsonSerializable(typeof(MigrationList))]
[JsonSerializable(typeof(SchemaMigration))]
[JsonSerializable(typeof(StartMigrationRequest))]
[JsonSerializable(typeof(IReadOnlyList<ShadowInfo>))]
[JsonSerializable(typeof(Shadows.ShadowLease))]
[JsonSerializable(typeof(Comparisons.ComparisonInfo))]
[JsonSerializable(typeof(Comparisons.ComparisonRules))]
[JsonSerializable(typeof(Tracing.TraceRequest))]
[JsonSerializable(typeof(Tracing.ProbeRequest))]
[JsonSerializable(typeof(Tracing.TraceInfo))]
[JsonSerializable(typeof(TrafficList))]
[JsonSerializable(typeof(AddMembersRequest))]
[JsonSerializable(typeof(VerificationInfo))]
[JsonSerializable(typeof(SwitchRequest))]
[JsonSerializable(typeof(SwitchPlan))]
[JsonSerializable(typeof(ReleaseUpload))]
[JsonSerializable(typeof(CommitReleaseRequest))]
[JsonSerializable(typeof(Problem))]
[JsonSerializable(typeof(ReleaseManifest))]
[JsonSerializable(typeof(GatewayRoutes))]
[JsonSerializable(typeof(DivergenceList))]
[JsonSerializable(typeof(CompensationRequest))]
[JsonSerializable(typeof(CompensationResult))]
[JsonSerializable(typeof(GatewayUsage))]
[JsonSerializable(typeof(Writes.WritePage))]
[JsonSerializable(typeof(IReadOnlyList<Writes.JournalGap>))]
[JsonSerializable(typeof(Writes.RepairRequest))]
[JsonSerializable(typeof(Writes.RepairResult))]
[JsonSerializable(typeof(IReadOnlyList<GatewayInfo>))]
public sealed partial class ContractsJson : JsonSerializerContext;
